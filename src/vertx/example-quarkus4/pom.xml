<?xml version="1.0" encoding="UTF-8"?>
<!-- Built only on request: mvn -B -f src/vertx -Pquarkus4 -pl example-quarkus4 -am package -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-example-quarkus4</artifactId>
  <name>vertx-cluster Quarkus 4 example</name>
  <description>A Quarkus 4 application with its own clustered Vert.x; see docs/reference/vertx.md.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <module.name>io.bop.vxc.example.quarkus4</module.name>
    <quarkus.native.builder-image>mandrel</quarkus.native.builder-image> <!-- required without quarkus-bom -->
  </properties>

  <!-- An application imports quarkus-bom instead. That needs the platform properties of Quarkus 4, which not every
       Maven repository has. -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.vertx</groupId>
        <artifactId>vertx-dependencies</artifactId>
        <version>${quarkus4.vertx.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.quarkus</groupId>
      <artifactId>quarkus-vertx</artifactId>
      <version>${quarkus4.version}</version>
    </dependency>
    <!-- Quarkus 4 has Vert.x 5 -->
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-vertx5</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <release>25</release>
        </configuration>
      </plugin>
      <plugin>
        <groupId>io.quarkus</groupId>
        <artifactId>quarkus-maven-plugin</artifactId>
        <version>${quarkus4.version}</version>
        <executions>
          <execution>
            <goals><goal>build</goal></goals>
          </execution>
          <!-- For Quarkus4IT: the application without the example's beans. -->
          <execution>
            <id>upgraded</id>
            <goals><goal>build</goal></goals>
            <configuration>
              <systemProperties>
                <quarkus.arc.exclude-types>io.bop.vxc.example.quarkus4.*</quarkus.arc.exclude-types>
                <quarkus.package.output-directory>upgraded</quarkus.package.output-directory>
              </systemProperties>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <example.jar>${project.build.directory}/quarkus-app/quarkus-run.jar</example.jar>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
