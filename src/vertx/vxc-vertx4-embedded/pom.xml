<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.bop</groupId>
    <artifactId>vxc-parent</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>vxc-vertx4-embedded</artifactId>
  <name>vertx-cluster for Vert.x 4 with an embedded node</name>
  <description>Vert.x 4.5, the cluster manager and the vxcd server in one dependency.</description>

  <properties>
    <module.name>io.bop.vxc.vertx4.embedded</module.name>
    <readme.jars.phase>verify</readme.jars.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-vertx4</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.bop</groupId>
      <artifactId>vxc-node</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
      <version>${vertx4.version}</version>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>${project.basedir}</directory>
        <includes><include>README.md</include></includes>
        <targetPath>META-INF/${project.artifactId}</targetPath>
      </resource>
    </resources>
  </build>
</project>
