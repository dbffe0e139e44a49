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
  <!-- Simulated nodes fail by the thousand, and say so: see them with -Dsim.log=INFO. -->
  <logger name="io.quorate.node" level="${sim.log:-OFF}"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
