<?xml version="1.0" encoding="UTF-8"?>
<!-- The broker and client jars of one Kafka release, chosen with -Dkafka.version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>kdrill</groupId>
  <artifactId>release</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>${kafka.version}</version>
    </dependency>
  </dependencies>
  <build>
    <directory>${project.basedir}/../../target/conformance/java</directory>
  </build>
</project>
