<!-- The same for all four servers. Each finds its shard by its own address. -->
<clickhouse>
  <remote_servers replace="true">
    <hyperbyte>
      <!-- With it, a statement runs as the same user on all shards. -->
      <secret from_env="HYPERBYTE_CLICKHOUSE_SECRET"/>
      <!-- The tables replicate their rows, so an insert goes to one replica of a shard. -->
      <shard>
        <internal_replication>true</internal_replication>
        <replica><host>ch1a</host><port>9000</port></replica>
        <replica><host>ch1b</host><port>9000</port></replica>
      </shard>
      <shard>
        <internal_replication>true</internal_replication>
        <replica><host>ch2a</host><port>9000</port></replica>
        <replica><host>ch2b</host><port>9000</port></replica>
      </shard>
    </hyperbyte>
  </remote_servers>
  <zookeeper>
    <node><host>keeper</host><port>9181</port></node>
  </zookeeper>
</clickhouse>
