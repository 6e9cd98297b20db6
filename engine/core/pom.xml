<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.cairn</groupId>
    <artifactId>cairn</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>cairn-core</artifactId>
  <name>Cairn core</name>
  <description>To embed a node, to be a member of a cluster and to talk to one</description>

  <properties>
    <cairn.module.name>io.cairn.core</cairn.module.name>
    <cairn.schemas>
      io/cairn/engine/codec/raft-messages.xml
      io/cairn/engine/codec/client-messages.xml
      io/cairn/engine/codec/transfer-messages.xml
      io/cairn/engine/codec/admin-messages.xml
    </cairn.schemas>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.agrona</groupId>
      <artifactId>agrona</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>cairn-wal</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>cairn-fsm</artifactId>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>cairn-snapshot</artifactId>
    </dependency>
    <dependency>
      <groupId>io.aeron</groupId>
      <artifactId>aeron-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.aeron</groupId>
      <artifactId>aeron-driver</artifactId>
    </dependency>
    <dependency>
      <groupId>net.openhft</groupId>
      <artifactId>chronicle-bytes</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
      <version>${rocksdb.version}</version>
      <classifier>${rocksdb.classifier}</classifier>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>cairn-wal</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.cairn</groupId>
      <artifactId>cairn-fsm</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava-testlib</artifactId>
      <version>33.4.8-jre</version>
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-scripting-plugin</artifactId>
        <executions>
          <execution>
            <!-- Records the version and the commit for Build. git-commit-id-maven-plugin is wrong in a linked work tree. -->
            <id>record-build</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>eval</goal>
            </goals>
            <configuration>
              <script>
                String commit = "";
                try {
                    Process git = new ProcessBuilder("git --git-dir=.git describe --always --abbrev=8 --exclude=* --dirty=-modified".split(" "))
                        .directory(new File(project.getBasedir(), "../..")).redirectError(ProcessBuilder.Redirect.DISCARD).start();
                    commit = new String(git.getInputStream().readAllBytes()).trim();
                } catch (IOException noGit) {
                    // The commit stays empty, as it does outside a repository.
                }
                File file = new File(project.getBuild().getOutputDirectory(), "io/cairn/engine/build/build.properties");
                file.getParentFile().mkdirs();
                Writer out = new FileWriter(file);
                out.write("version=" + project.getVersion() + "\ncommit=" + commit + "\n");
                out.close();
                return commit;
              </script>
            </configuration>
          </execution>
        </executions>
      </plugin>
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
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <!-- Named here and not to be found on the class path: modules that use these tests have providers of their own. -->
            <slf4j.provider>io.cairn.engine.node.events.CollectedEvents</slf4j.provider>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-checkstyle-plugin</artifactId>
        <configuration>
          <testSourceDirectories combine.children="append">
            <testSourceDirectory>${project.basedir}/src/jcstress/java</testSourceDirectory>
          </testSourceDirectories>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- What threads share, under the harness of the OpenJDK, see docs/proof.md. A source directory and a processor of its own: the ordinary build
           knows nothing of either. -->
      <id>jcstress</id>
      <properties>
        <jcstress.args>-m quick -sc false</jcstress.args>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.openjdk.jcstress</groupId>
          <artifactId>jcstress-core</artifactId>
          <version>${jcstress.version}</version>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <!-- Needed to build the harness only, and not published. -->
              <groupId>org.openjdk.jcstress</groupId>
              <artifactId>jcstress-result-gen</artifactId>
            </exclusion>
            <exclusion>
              <!-- Banned here. The harness pins threads to cores with it where it is there. -->
              <groupId>net.java.dev.jna</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>jcstress-sources</id>
                <phase>generate-test-sources</phase>
                <goals>
                  <goal>add-test-source</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>${project.basedir}/src/jcstress/java</source>
                  </sources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <proc>full</proc>
                  <!-- The processor generates code that nobody lints. -->
                  <compilerArgs combine.self="override">
                    <arg>-Xlint:none</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>jcstress</id>
                <phase>test</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <workingDirectory>${project.build.directory}</workingDirectory>
                  <commandlineArgs>${cairn.jvm.flags} ${cairn.jvm.flags.jdk} -cp %classpath org.openjdk.jcstress.Main -r ${project.build.directory}/jcstress ${jcstress.args}</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
