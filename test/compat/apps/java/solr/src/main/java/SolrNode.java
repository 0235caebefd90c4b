import java.nio.file.Path;
import org.apache.solr.embedded.JettyConfig;
import org.apache.solr.embedded.JettySolrRunner;

/** A node of Solr whose home is the working directory: `SolrNode PORT`. With `-DzkHost`, it is part of a SolrCloud. */
public final class SolrNode {
  public static void main(String[] args) throws Exception {
    JettyConfig config = JettyConfig.builder().setPort(Integer.parseInt(args[0])).build();
    JettySolrRunner runner = new JettySolrRunner(Path.of("").toAbsolutePath().toString(), config);
    runner.start();
    // Jetty also starts if Solr has failed.
    if (runner.getCoreContainer() == null || !runner.getCoreContainer().isZooKeeperAware()) System.exit(1);
    System.out.println("ready");
  }
}
