<!-- The jars of a Pekko Cluster member. install.sh copies them into one directory. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>hearsay</groupId>
  <artifactId>pekko-member</artifactId>
  <version>1</version>
  <properties>
    <pekko.version>1.7.0</pekko.version>
  </properties>
  <dependencyManagement>
    <dependencies>
      <!-- Pekko refuses to start if its modules have different versions, and pekko-management depends on older ones. -->
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-bom_2.13</artifactId>
        <version>${pekko.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-distributed-data_2.13</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-management-cluster-http_2.13</artifactId>
      <version>1.2.1</version>
    </dependency>
  </dependencies>
</project>
