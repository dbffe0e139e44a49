<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>quorate-simulator</artifactId>
  <name>Quorate :: simulator</name>
  <description>Whole clusters in virtual time, with faults and checkers.</description>

  <properties>
    <quorate.unpublished>true</quorate.unpublished>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-node</artifactId>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-node-links</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-log-store</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-proto</artifactId>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>quorate-raft</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- Simulated disks live in the heap. -->
          <argLine>-Xms1g -Xmx2g -Xmn640m -XX:MaxDirectMemorySize=768m ${quorate.test-collector} ${quorate.test-compiler} ${quorate.test-options}</argLine>
        </configuration>
      </plugin>
      <plugin>
        <groupId>de.thetaphi</groupId>
        <artifactId>forbiddenapis</artifactId>
        <executions>
          <execution>
            <id>tests</id>
            <configuration>
              <!-- The only class that pauses: the real side of a contract polls where the simulated one lets time pass. -->
              <excludes>
                <exclude>io/quorate/sim/machine/RealSide*</exclude>
              </excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A test that is asked for by name may be a soak. -->
      <id>named-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <quorate.test-compiler>${quorate.optimising-compiler}</quorate.test-compiler>
      </properties>
    </profile>
    <profile>
      <!-- These suites compute for minutes. -->
      <id>long-suites</id>
      <activation>
        <property>
          <name>suite</name>
        </property>
      </activation>
      <properties>
        <quorate.test-compiler>${quorate.optimising-compiler}</quorate.test-compiler>
      </properties>
    </profile>
  </profiles>
</project>
