<?xml version="1.0" encoding="UTF-8"?>
<!-- These settings make Maven take all plugins and dependencies from Debian's packages. See ./mvn-debian. -->
<settings xmlns="http://maven.apache.org/SETTINGS/1.0.0">
  <offline>true</offline>
  <mirrors>
    <mirror>
      <id>debian</id>
      <mirrorOf>*</mirrorOf>
      <url>file:///usr/share/maven-repo</url>
    </mirror>
  </mirrors>
</settings>
