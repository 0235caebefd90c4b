<!-- Without a configuration logback prints every client's DEBUG lines among the output we compare. -->
<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <root level="${okapi.log.level:-ERROR}">
    <appender-ref ref="STDERR" />
  </root>
</configuration>
