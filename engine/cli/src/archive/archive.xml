<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>archive</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>cairn-${project.version}</baseDirectory>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
    </dependencySet>
  </dependencySets>
  <files>
    <file>
      <source>src/archive/jvm.flags</source>
      <outputDirectory>lib</outputDirectory>
      <filtered>true</filtered>
    </file>
    <file>
      <source>src/archive/cairn</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>src/archive/cairn.cmd</source>
      <outputDirectory>bin</outputDirectory>
    </file>
  </files>
  <fileSets>
    <!-- The same path as in the repository. -->
    <fileSet>
      <directory>../bin</directory>
      <outputDirectory>engine/bin</outputDirectory>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>src/archive/service</directory>
      <outputDirectory>service</outputDirectory>
      <fileMode>0644</fileMode>
    </fileSet>
    <!-- The manual, which the service files and error messages cite. -->
    <fileSet>
      <directory>../..</directory>
      <outputDirectory></outputDirectory>
      <includes>
        <include>README.md</include>
        <include>docs/**</include>
      </includes>
      <excludes>
        <exclude>**/target/**</exclude>
      </excludes>
    </fileSet>
  </fileSets>
</assembly>
