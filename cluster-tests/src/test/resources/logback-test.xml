<?xml version="1.0" encoding="UTF-8"?>
<!-- Tests are quiet unless something is wrong. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Warns that containers are cleaned up by the tests themselves, which is intended. -->
  <logger name="org.testcontainers" level="ERROR"/>
  <!-- Nodes in this JVM are made to fail, and say so: see them with -Dnode.log=INFO. -->
  <logger name="io.quorate.node" level="${node.log:-OFF}"/>
  <!-- Live tests log their measurements with -Dlive.log=INFO. -->
  <logger name="io.quorate.live" level="${live.log:-WARN}"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
