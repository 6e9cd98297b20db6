<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>archive</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>cairn-bench-${project.version}</baseDirectory>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <excludes>
        <!-- Larger than all others together; only peers needs it, and says so. -->
        <exclude>org.rocksdb:rocksdbjni</exclude>
      </excludes>
    </dependencySet>
  </dependencySets>
  <files>
    <file>
      <source>../engine/cli/src/archive/jvm.flags</source>
      <outputDirectory>lib</outputDirectory>
      <filtered>true</filtered>
    </file>
    <file>
      <source>src/archive/cairn-bench</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <!-- The same paths as in the repository. -->
    <file>
      <source>bin/cairn-bench</source>
      <outputDirectory>bench/bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>../engine/bin/launcher.sh</source>
      <outputDirectory>engine/bin</outputDirectory>
    </file>
    <file>
      <source>bin/cairn-bench.cmd</source>
      <outputDirectory>bench/bin</outputDirectory>
    </file>
    <file>
      <source>../engine/bin/launcher.cmd</source>
      <outputDirectory>engine/bin</outputDirectory>
    </file>
  </files>
  <fileSets>
    <!-- The manual, which the help of the commands cites. -->
    <fileSet>
      <directory>..</directory>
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
