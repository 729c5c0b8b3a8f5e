<!-- The user of the nodes, with the privileges that they need and no others. -->
<clickhouse>
  <users>
    <hyperbyte>
      <password from_env="HYPERBYTE_CLICKHOUSE_PASSWORD"/>
      <networks><ip>::/0</ip></networks>
      <profile>default</profile>
      <grants>
        <query>GRANT SELECT, INSERT, ALTER DELETE, ALTER UPDATE, CREATE DATABASE, CREATE TABLE, CREATE VIEW ON hyperbyte*.*</query>
        <query>GRANT CREATE TEMPORARY TABLE ON *.*</query>
        <query>GRANT TABLE ENGINE ON ReplacingMergeTree</query>
        <query>GRANT SELECT ON system.clusters</query>
        <query>GRANT SELECT ON system.disks</query>
        <query>GRANT SELECT ON system.parts</query>
        <!-- Optional: makes deletes cheaper without a Keeper -->
        <query>GRANT OPTIMIZE ON hyperbyte*.*</query>
        <!-- With clickhouse.cluster -->
        <query>GRANT REMOTE ON *.*</query>
        <query>GRANT TABLE ENGINE ON Distributed</query>
        <query>GRANT SHOW TABLES ON system.zookeeper</query>
        <!-- With a Keeper -->
        <query>GRANT TABLE ENGINE ON ReplicatedReplacingMergeTree</query>
        <query>GRANT SYSTEM SYNC REPLICA ON hyperbyte*.*</query>
        <!-- For cluster add-shards -->
        <query>GRANT ALTER MODIFY COMMENT, DROP TABLE, DROP VIEW ON hyperbyte*.*</query>
        <!-- For backup and restore -->
        <query>GRANT BACKUP, CHECK, TRUNCATE, DROP TABLE ON hyperbyte*.*</query>
        <query>GRANT SELECT ON system.backups</query>
        <query>GRANT SELECT ON system.processes</query>
      </grants>
    </hyperbyte>
  </users>
</clickhouse>
