<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn</artifactId>
    <version>${revision}</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>bench</artifactId>
  <packaging>pom</packaging>
  <name>Relocation of bench</name>

  <distributionManagement>
    <relocation>
      <artifactId>cairn-bench-peers</artifactId>
    </relocation>
  </distributionManagement>
</project>
