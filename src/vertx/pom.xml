<?xml version="1.0" encoding="UTF-8"?>
<!-- The Java side of vertx-cluster: docs/developers/java.md. `mvn -B -f src/vertx verify` builds and tests all of it. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.bop</groupId>
  <artifactId>vxc-parent</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>
  <name>vertx-cluster for Java</name>

  <licenses>
    <license><name>MIT</name></license>
    <license><name>Apache-2.0</name></license>
  </licenses>

  <modules>
    <module>vxc-proxy</module>
    <module>vxc-testing</module>
    <module>vxc-client</module>
    <module>vxc-vertx-common</module>
    <module>vxc-vertx-testing</module>
    <module>vxc-vertx-scenarios</module>
    <module>vxc-vertx4</module>
    <module>vxc-vertx5</module>
    <module>example</module>
  </modules>

  <properties>
    <!-- The version of the whole product. CMake reads this element. -->
    <revision>0.6.0</revision>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- the folder of vxcd and vxc; VXC_BIN or -Dvxc.bin name another one -->
    <vxc.root>${project.basedir}/../../..</vxc.root>
    <vxc.bin>${vxc.root}/build/release</vxc.bin>
    <!-- Modules without Java code set this to "verify": their sources and Javadoc jars contain their README.md. -->
    <readme.jars.phase>none</readme.jars.phase>
    <!-- "none" omits Javadoc; unlike maven.javadoc.skip, it does not download the plugin's dependencies. -->
    <javadoc.phase>verify</javadoc.phase>
    <!-- set by -DskipITs: only the tests that need no vxcd -->
    <skipITs>false</skipITs>
    <!-- those of Vert.x that run against vxcd; -Dvxc.suites=**/suites/BopHATest.java: one of them -->
    <vxc.suites>**/suites/*Test.java</vxc.suites>
    <junit.version>5.14.5</junit.version> <!-- JUnit 6 does not run on Java 8 and 11 -->
    <junit.platform.version>1.14.5</junit.platform.version> <!-- must match junit.version -->
    <japicmp.version>0.26.2</japicmp.version>
    <junit4.version>4.13.2</junit4.version>
    <vertx4.version>4.5.38</vertx4.version>
    <vertx5.version>5.2.3</vertx5.version> <!-- the newest release that includes Vert.x Web and its auth providers -->
    <vertx5.core.version>5.2.5</vertx5.core.version> <!-- the newest core, which the embedded artifact bundles -->
    <!-- The same jars are tested with the oldest supported releases, and with the minor version in between. -->
    <vertx4.oldest.version>4.5.0</vertx4.oldest.version>
    <vertx5.oldest.version>5.0.0</vertx5.oldest.version>
    <vertx5.previous.version>5.1.6</vertx5.previous.version>
    <quarkus.version>3.40.2.1</quarkus.version> <!-- long-term support; it has Vert.x 4.5 -->
    <quarkus4.version>4.0.2.1</quarkus4.version>
    <quarkus4.vertx.version>5.2.3</quarkus4.vertx.version> <!-- that of its quarkus-bom -->
    <!-- These modules lag behind vertx-core. Each has its newest release that is published completely. -->
    <vertx4.health.version>4.5.36</vertx4.health.version>
    <vertx4.oauth2.version>4.5.36</vertx4.oauth2.version>
    <vertx4.discovery.version>4.5.27</vertx4.discovery.version>
    <vertx5.discovery.version>5.0.10</vertx5.discovery.version>
    <micrometer.version>1.18.1</micrometer.version>
    <assertj.version>3.27.7</assertj.version>
    <guava.version>32.1.2-jre</guava.version> <!-- that of vertx-dependencies -->
    <awaitility.version>1.7.0</awaitility.version>
    <!-- of what the profile bench measures: the newest of Vert.x 4.5 that are published completely -->
    <vertx4.bench.version>4.5.36</vertx4.bench.version>
    <vertx4.hazelcast.version>4.5.36</vertx4.hazelcast.version>
    <vertx4.infinispan.version>4.5.27</vertx4.infinispan.version>
    <vertx4.zookeeper.version>4.5.27</vertx4.zookeeper.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.junit.jupiter</groupId>
        <artifactId>junit-jupiter</artifactId>
        <version>${junit.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>io.bop</groupId>
        <artifactId>vxc-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.bop</groupId>
        <artifactId>vxc-vertx-common</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.bop</groupId>
        <artifactId>vxc-testing</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.bop</groupId>
        <artifactId>vxc-vertx-testing</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.bop</groupId>
        <artifactId>vxc-vertx-scenarios</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>junit</groupId>
        <artifactId>junit</artifactId>
        <version>${junit4.version}</version>
      </dependency>
      <dependency>
        <groupId>org.junit.vintage</groupId>
        <artifactId>junit-vintage-engine</artifactId>
        <version>${junit.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <release>8</release> <!-- the libraries run wherever Vert.x 4.5 does -->
            <compilerArgs>
              <arg>-Xlint:-options,cast,deprecation,fallthrough,finally,overrides,rawtypes,static,try,unchecked,varargs</arg>
              <arg>-Werror</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <systemPropertyVariables>
              <test.root>${vxc.root}</test.root>
              <test.bin>${vxc.bin}</test.bin>
            </systemPropertyVariables>
          </configuration>
          <executions>
            <execution>
              <id>default-test</id>
              <configuration>
                <includes><include>**/*Test.java</include></includes>
                <excludes><exclude>**/suites/*</exclude></excludes>
              </configuration>
            </execution>
            <!-- against real vxcd processes; the reports of both land in target/surefire-reports -->
            <execution>
              <id>integration-test</id>
              <phase>integration-test</phase>
              <goals><goal>test</goal></goals>
              <configuration>
                <skip>${skipITs}</skip>
                <includes>
                  <include>**/*IT.java</include>
                  <include>${vxc.suites}</include>
                </includes>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifestEntries>
                <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
              </manifestEntries>
            </archive>
          </configuration>
          <executions>
            <execution>
              <id>readme-sources</id>
              <phase>${readme.jars.phase}</phase>
              <goals><goal>jar</goal></goals>
              <configuration>
                <classifier>sources</classifier>
                <classesDirectory>${project.basedir}</classesDirectory>
                <includes><include>README.md</include></includes>
              </configuration>
            </execution>
            <execution>
              <id>readme-javadoc</id>
              <phase>${readme.jars.phase}</phase>
              <goals><goal>jar</goal></goals>
              <configuration>
                <classifier>javadoc</classifier>
                <classesDirectory>${project.basedir}</classesDirectory>
                <includes><include>README.md</include></includes>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <!-- The next two run after "package", so that building for the tests does not pay for them. -->
        <plugin>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
          <executions>
            <execution>
              <phase>verify</phase>
              <goals><goal>jar-no-fork</goal></goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <!-- Only the supported API (tests/java/boundary). Internals in the other packages are @hidden. -->
            <excludePackageNames>*.impl:*.impl.*:io.bop.vxc.core:io.bop.vxc.tls:io.bop.vxc.wire</excludePackageNames>
            <sourceFileExcludes> <!-- Javadoc 17 still shows the constants and nested types of a hidden type -->
              <sourceFileExclude>**/config/ManagedServer.java</sourceFileExclude>
              <sourceFileExclude>**/config/NearCacheLimits.java</sourceFileExclude>
              <sourceFileExclude>**/net/Loop.java</sourceFileExclude>
            </sourceFileExcludes>
            <show>public</show>
            <use>false</use> <!-- most uses of a type are internal -->
            <doclint>all,-missing</doclint>
            <quiet>true</quiet>
            <notimestamp>true</notimestamp>
            <detectOfflineLinks>false</detectOfflineLinks>
            <legacyMode>true</legacyMode> <!-- class path, not module path -->
            <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
          </configuration>
          <executions>
            <execution>
              <phase>${javadoc.phase}</phase>
              <goals><goal>jar</goal></goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
        </plugin>
        <!-- target/classpath: what a program of the module runs with -->
        <plugin>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
          <executions>
            <execution>
              <id>classpath</id>
              <phase>package</phase>
              <goals><goal>build-classpath</goal></goals>
              <configuration>
                <includeScope>runtime</includeScope>
                <outputFile>${project.build.directory}/classpath</outputFile>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <!-- mvn -f src/vertx checkstyle:check -->
        <plugin>
          <artifactId>maven-checkstyle-plugin</artifactId>
          <version>3.6.0</version>
          <configuration>
            <configLocation>${maven.multiModuleProjectDirectory}/checkstyle.xml</configLocation>
            <excludeGeneratedSources>true</excludeGeneratedSources>
            <includeTestSourceDirectory>true</includeTestSourceDirectory>
            <violationSeverity>warning</violationSeverity>
            <consoleOutput>true</consoleOutput>
          </configuration>
          <dependencies>
            <dependency>
              <groupId>com.puppycrawl.tools</groupId>
              <artifactId>checkstyle</artifactId>
              <version>14.6.0</version>
            </dependency>
          </dependencies>
        </plugin>
        <plugin>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <!-- Examples and internal modules set maven.deploy.skip. -->
        <plugin>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
          <configuration>
            <deployAtEnd>true</deployAtEnd> <!-- a failed build must not publish half a release -->
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>toolchain</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>25</version></requireJavaVersion>
                <requireMavenVersion><version>3.10</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Resolves the revision property in installed POMs, so that other projects can depend on them. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.10.2</version>
        <configuration>
          <flattenMode>resolveCiFriendliesOnly</flattenMode>
          <updatePomFile>true</updatePomFile>
          <outputDirectory>${project.build.directory}</outputDirectory>
          <flattenedPomFilename>flattened-pom.xml</flattenedPomFilename>
        </configuration>
        <executions>
          <execution>
            <id>flatten</id>
            <phase>process-resources</phase>
            <goals><goal>flatten</goal></goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The artifacts with a node need zig. -DskipEmbedded omits them. -->
    <profile>
      <id>embedded</id>
      <activation>
        <property><name>!skipEmbedded</name></property>
      </activation>
      <modules>
        <module>vxc-portable</module>
        <module>vxc-node</module>
        <module>vxc-vertx4-embedded</module>
        <module>vxc-vertx5-embedded</module>
        <module>vxc-junit5</module>
        <module>vxc-junit5-vertx5</module>
      </modules>
    </profile>
    <!-- vxc exists only as a native program, which `tools/package static` builds. -->
    <profile>
      <id>cli</id>
      <activation>
        <file><exists>${basedir}/../../build/packages/static</exists></file>
        <property><name>!skipEmbedded</name></property>
      </activation>
      <modules>
        <module>vxc-cli</module>
      </modules>
    </profile>
    <!-- -DskipQuarkus omits the Quarkus example. Merely reading its POM downloads parts of Quarkus. -->
    <profile>
      <id>quarkus</id>
      <activation>
        <property><name>!skipQuarkus</name></property>
      </activation>
      <modules>
        <module>example-quarkus</module>
      </modules>
    </profile>
    <!-- Only with -Pquarkus4, because it downloads a second release of Quarkus. -->
    <profile>
      <id>quarkus4</id>
      <modules>
        <module>example-quarkus4</module>
      </modules>
    </profile>
    <!-- A manager inherits most of its API, so its Javadoc includes the modules that it depends on. -->
    <profile>
      <id>manager-javadoc</id>
      <activation>
        <file><exists>${basedir}/src/main/java/io/bop/vxc/vertx/BopClusterManager.java</exists></file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <configuration>
              <sourcepath>src/main/java;../vxc-vertx-common/src/main/java;../vxc-client/src/main/java</sourcepath>
              <additionalDependencies> <!-- optional in vxc-vertx-common -->
                <additionalDependency>
                  <groupId>io.micrometer</groupId>
                  <artifactId>micrometer-core</artifactId>
                  <version>${micrometer.version}</version>
                </additionalDependency>
              </additionalDependencies>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- for tests/bench: a Vert.x node with each cluster manager -->
    <profile>
      <id>bench</id>
      <modules>
        <module>vxc-bench</module>
        <module>vxc-bench/junit5</module>
        <module>vxc-bench/managers/ours</module>
        <module>vxc-bench/managers/embedded</module>
        <module>vxc-bench/managers/hazelcast</module>
        <module>vxc-bench/managers/infinispan</module>
        <module>vxc-bench/managers/zookeeper</module>
      </modules>
    </profile>
    <!-- For tests/java: the class paths and tools that run the tests without Maven. -->
    <profile>
      <id>ctest</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>test-classpath</id>
                <phase>package</phase>
                <goals><goal>build-classpath</goal></goals>
                <configuration>
                  <outputFile>${project.build.directory}/test-classpath</outputFile>
                </configuration>
              </execution>
              <execution>
                <id>test-tools</id>
                <inherited>false</inherited>
                <phase>package</phase>
                <goals><goal>copy</goal></goals>
                <configuration>
                  <stripVersion>true</stripVersion>
                  <overWriteReleases>true</overWriteReleases>
                  <artifactItems>
                    <artifactItem>
                      <groupId>org.junit.platform</groupId>
                      <artifactId>junit-platform-launcher</artifactId>
                      <version>${junit.platform.version}</version>
                      <outputDirectory>${project.build.directory}/tools</outputDirectory>
                    </artifactItem>
                    <artifactItem>
                      <groupId>com.github.siom79.japicmp</groupId>
                      <artifactId>japicmp</artifactId>
                      <version>${japicmp.version}</version>
                      <classifier>jar-with-dependencies</classifier>
                      <outputDirectory>${project.build.directory}/tools</outputDirectory>
                    </artifactItem>
                  </artifactItems>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
