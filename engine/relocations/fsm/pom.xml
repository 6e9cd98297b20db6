<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>fsm</artifactId>
  <packaging>pom</packaging>
  <name>Relocation of fsm</name>

  <distributionManagement>
    <relocation>
      <artifactId>cairn-fsm</artifactId>
    </relocation>
  </distributionManagement>
</project>
