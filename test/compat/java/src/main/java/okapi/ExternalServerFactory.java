package okapi;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/**
 * Runs Apache's tests against the server that the property {@code okapi.server} names, instead of one in their own JVM.
 * A test that starts a server gets a proxy to it at the port that it asks for; one that stops it closes the proxy. A test
 * with a new data directory finds an empty tree.
 */
public final class ExternalServerFactory extends ServerCnxnFactory {
    private static final String SERVER = System.getProperty("okapi.server");
    /** Data directory that the tree of the server stands for. */
    private static File directory;

    private InetSocketAddress address;
    private CutProxy proxy;

    @Override
    public void configure(InetSocketAddress addr, int maxcc, int backlog, boolean secure) {
        address = addr;
    }

    @Override
    public void startup(ZooKeeperServer server, boolean startServer) throws IOException, InterruptedException {
        setZooKeeperServer(server);
        File wanted = server.getTxnLogFactory().getDataLogDir();
        if (!wanted.equals(directory)) {
            clear();
            directory = wanted;
        }
        proxy = new CutProxy(SERVER, address.getPort());
    }

    @Override
    public void shutdown() {
        try {
            proxy.close();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void clear() throws IOException, InterruptedException {
        CountDownLatch connected = new CountDownLatch(1);
        try (ZooKeeper client = new ZooKeeper(SERVER, 30_000, event -> connected.countDown())) {
            connected.await();
            client.addAuthInfo("digest", "super:test".getBytes());
            client.setACL("/", ZooDefs.Ids.OPEN_ACL_UNSAFE, -1);
            client.setData("/", new byte[0], -1);
            clear(client, "/", "zookeeper");
            clear(client, "/zookeeper/quota/", "");
        } catch (KeeperException e) {
            throw new IOException(e);
        }
    }

    private static void clear(ZooKeeper client, String parent, String kept) throws KeeperException, InterruptedException {
        String path = parent.length() == 1 ? parent : parent.substring(0, parent.length() - 1);
        for (String child : client.getChildren(path, false)) {
            if (!child.equals(kept)) {
                ZKUtil.deleteRecursive(client, parent + child);
            }
        }
    }

    @Override
    public int getLocalPort() {
        return address.getPort();
    }

    @Override
    public InetSocketAddress getLocalAddress() {
        return address;
    }

    @Override
    public void reconfigure(InetSocketAddress addr) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void closeAll(ServerCnxn.DisconnectReason reason) {
        proxy.cut();
    }

    @Override
    public void start() {
    }

    @Override
    public void join() {
    }

    @Override
    public Iterable<ServerCnxn> getConnections() {
        return List.of();
    }

    @Override
    public Iterable<Map<String, Object>> getAllConnectionInfo(boolean brief) {
        return Collections.emptyList();
    }

    @Override
    public void resetAllConnectionStats() {
    }

    @Override
    public int getMaxClientCnxnsPerHost() {
        return 0;
    }

    @Override
    public void setMaxClientCnxnsPerHost(int max) {
    }

    @Override
    public int getSocketListenBacklog() {
        return -1;
    }
}
