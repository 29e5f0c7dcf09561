<!-- The jars of a Cassandra member, and Jolokia, which serves its view over HTTP. install.sh copies them into one directory. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>hearsay</groupId>
  <artifactId>cassandra-member</artifactId>
  <version>1</version>
  <properties>
    <cassandra.version>5.0.9</cassandra.version>
    <jolokia.version>2.6.5</jolokia.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.cassandra</groupId>
      <artifactId>cassandra-all</artifactId>
      <version>${cassandra.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jolokia</groupId>
      <artifactId>jolokia-agent-jvm</artifactId>
      <version>${jolokia.version}</version>
      <classifier>javaagent</classifier>
    </dependency>
  </dependencies>
</project>
