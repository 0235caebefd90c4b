import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's clients, for a test in another language: `KafkaClients PORT BROKERS`. The path of an HTTP request is a command
 * and its arguments. A failure has the status 500. Each topic has one partition, with a replica on each broker.
 */
public final class KafkaClients {
  private static final String LIMIT = "max.connections";

  private final Map<String, Object> config;
  private final short brokerCount;
  private final KafkaProducer<String, String> producer;

  private KafkaClients(String brokers) {
    // A client that has reconnected during a restart can know only one broker, which the test may kill next.
    config = Map.of("bootstrap.servers", brokers, "metadata.recovery.strategy", "rebootstrap");
    brokerCount = (short) brokers.split(",").length;
    // By default, a producer is idempotent and waits for all replicas that are in sync.
    producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  public static void main(String[] args) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])), 0);
    server.createContext("/", new KafkaClients(args[1])::answer);
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
    System.out.println("ready");
  }

  private void answer(HttpExchange exchange) throws IOException {
    int status = 200;
    String reply;
    try {
      reply = run(exchange.getRequestURI().getPath().substring(1).split("/"));
    } catch (Exception error) {
      status = 500;
      reply = error.toString();
    }
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(reply.getBytes(StandardCharsets.UTF_8));
    exchange.close();
  }

  private String run(String[] words) throws Exception {
    switch (words[0]) {
      case "write":
        producer.send(new ProducerRecord<>(words[1], words[2])).get();
        return "";
      case "read":
        return read(new TopicPartition(words[1], 0));
      default:
        // An admin client keeps its list of brokers for five minutes, so each command gets a new one.
        try (Admin admin = Admin.create(config)) {
          return administer(admin, words);
        }
    }
  }

  private String administer(Admin admin, String[] words) throws Exception {
    switch (words[0]) {
      case "controller":
        return admin.describeCluster().controller().get().idString();
      case "create":
        admin.createTopics(List.of(new NewTopic(words[1], 1, brokerCount))).all().get();
        return "";
      case "limit":
        // A sequential znode in /config/changes tells the brokers. They skip numbers that they have seen.
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(LIMIT, words[1]), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change))).all().get();
        return "";
      case "limit-of":
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, words[1]);
        return admin.describeConfigs(List.of(broker)).all().get().get(broker).get(LIMIT).value();
      case "lead":
        lead(admin, new TopicPartition(words[1], 0), Integer.parseInt(words[2]));
        return "";
      default:
        throw new IllegalArgumentException("unknown command " + words[0]);
    }
  }

  /** Asks for a broker as leader of a partition. Fails unless it leads by then, and all live replicas are in sync. */
  private void lead(Admin admin, TopicPartition partition, int broker) throws Exception {
    TopicPartitionInfo before = describe(admin, partition);
    if (before.leader() == null || before.leader().id() != broker) {
      List<Integer> order = new ArrayList<>(List.of(broker));
      before.replicas().stream().map(Node::id).filter(id -> id != broker).forEach(order::add);
      admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(order)))).all().get();
      admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).all().get();
    }
    TopicPartitionInfo after = describe(admin, partition);
    boolean leads = after.leader() != null && after.leader().id() == broker;
    if (!leads || after.isr().size() != admin.describeCluster().nodes().get().size()) {
      throw new IllegalStateException(partition + " is " + after);
    }
  }

  private TopicPartitionInfo describe(Admin admin, TopicPartition partition) throws Exception {
    String topic = partition.topic();
    return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().get(0);
  }

  /** Returns the values that the leader of a partition has, one on each line. */
  private String read(TopicPartition partition) {
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      List<TopicPartition> partitions = List.of(partition);
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      long end = consumer.endOffsets(partitions).get(partition);
      StringBuilder values = new StringBuilder();
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.append(record.value()).append('\n'));
      }
      return values.toString();
    }
  }
}
