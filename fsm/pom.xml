<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>cairn-fsm</artifactId>
  <name>Cairn fsm</name>
  <description>Deterministic state in copy-on-write off-heap pages</description>

  <properties>
    <cairn.module.name>io.cairn.fsm</cairn.module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.agrona</groupId>
      <artifactId>agrona</artifactId>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>generate-codecs</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>java</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <includeProjectDependencies>false</includeProjectDependencies>
          <includePluginDependencies>true</includePluginDependencies>
          <mainClass>uk.co.real_logic.sbe.SbeTool</mainClass>
          <systemProperties>
            <systemProperty>
              <key>sbe.output.dir</key>
              <value>${project.build.directory}/generated-sources/sbe</value>
            </systemProperty>
            <systemProperty>
              <key>sbe.validation.stop.on.error</key>
              <value>true</value>
            </systemProperty>
            <systemProperty>
              <key>sbe.java.generate.interfaces</key>
              <value>false</value>
            </systemProperty>
            <systemProperty>
              <key>sbe.generate.precedence.checks</key>
              <value>false</value>
            </systemProperty>
          </systemProperties>
          <arguments>
            <argument>${project.basedir}/src/main/resources/io/cairn/fsm/codec/kv-command.xml</argument>
          </arguments>
          <sourceRoot>${project.build.directory}/generated-sources/sbe</sourceRoot>
        </configuration>
        <dependencies>
          <dependency>
            <groupId>uk.co.real-logic</groupId>
            <artifactId>sbe-tool</artifactId>
            <version>${sbe.version}</version>
          </dependency>
        </dependencies>
      </plugin>
    </plugins>
  </build>
</project>
