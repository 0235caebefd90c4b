package okapi;

import static okapi.Site.bytes;
import static okapi.Site.equal;
import static okapi.Site.eventually;
import static okapi.Site.raises;
import static okapi.Site.require;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;

/**
 * Sessions and ACLs of clients with TLS. Usage: SecureSessionsMain secure-host:port plain-host:port other.pem super.pem
 *
 * The system properties are the settings of the first client. Two others use the key stores of the arguments.
 */
public final class SecureSessionsMain {
    private static final int SESSION_MS = 30_000;
    /** Apache's server can be silent while it encrypts all large replies, which takes 5 s of CPU time. */
    private static final int LONG_SESSION_MS = 150_000;
    private static final byte[] LARGE = new byte[1_000_000];

    private final String secure;
    private final String plain;
    private final String otherStore;
    private final String superStore;

    private SecureSessionsMain(String[] args) {
        secure = args[0];
        plain = args[1];
        otherStore = args[2];
        superStore = args[3];
    }

    public static void main(String[] args) {
        SecureSessionsMain sessions = new SecureSessionsMain(args);
        int failures = new Checks()
                .add("acl-of-creator", sessions::aclOfCreator)
                .add("acl-with-subject", sessions::aclWithSubject)
                .add("super-user", sessions::superUser)
                .add("add-auth", sessions::addAuth)
                .add("session-moves-between-ports", sessions::moves)
                .add("watches-over-reconnects", sessions::watches)
                .add("large-replies", sessions::largeReplies)
                .run(args[0], "");
        System.exit(failures == 0 ? 0 : 1);
    }

    /** A client with TLS; `keyStore` replaces that of the system properties. */
    private static ZKClientConfig withTls(String keyStore) {
        ZKClientConfig config = new ZKClientConfig();
        if (keyStore != null) {
            config.setProperty("zookeeper.ssl.keyStore.location", keyStore);
        }
        return config;
    }

    private static ZKClientConfig withoutTls() {
        ZKClientConfig config = new ZKClientConfig();
        config.setProperty("zookeeper.client.secure", "false");
        config.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNIO");
        return config;
    }

    private static ZooKeeper connect(Site site, String server, ZKClientConfig config) throws Exception {
        return connected(site.closeLater(new ZooKeeper(server, SESSION_MS, event -> {}, config)));
    }

    private static ZooKeeper connected(ZooKeeper client) throws Exception {
        eventually(() -> client.getState().isConnected(), "connected");
        return client;
    }

    private static String subjectOf(ZooKeeper client) throws Exception {
        return client.whoAmI().stream()
                .filter(info -> info.getAuthScheme().equals("x509"))
                .map(info -> info.getUser())
                .collect(Collectors.joining(" "));
    }

    private static List<ACL> x509(int permissions, String id) {
        return Collections.singletonList(new ACL(permissions, new Id("x509", id)));
    }

    private void aclOfCreator(Site site) throws Exception {
        ZooKeeper owner = connect(site, secure, withTls(null));
        ZooKeeper other = connect(site, secure, withTls(otherStore));
        ZooKeeper anonymous = connect(site, plain, withoutTls());
        owner.create("/own", bytes("1"), Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        equal(owner.getACL("/own", null), x509(Perms.ALL, subjectOf(owner)));
        equal(Site.text(owner.getData("/own", false, null)), "1");
        raises(KeeperException.NoAuthException.class, () -> other.getData("/own", false, null));
        raises(KeeperException.NoAuthException.class, () -> anonymous.setData("/own", null, -1));
        raises(KeeperException.InvalidACLException.class,
                () -> anonymous.create("/never", null, Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT));
    }

    private void aclWithSubject(Site site) throws Exception {
        ZooKeeper owner = connect(site, secure, withTls(null));
        ZooKeeper other = connect(site, secure, withTls(otherStore));
        String subject = subjectOf(other);
        owner.create("/shared", bytes("1"), x509(Perms.READ, subject), CreateMode.PERSISTENT);
        equal(Site.text(other.getData("/shared", false, null)), "1");
        raises(KeeperException.NoAuthException.class, () -> other.setData("/shared", null, -1));
        raises(KeeperException.NoAuthException.class, () -> owner.getData("/shared", false, null));
        // The same name in another spelling is another id.
        owner.create("/spelling", null, x509(Perms.ALL, subject.replace(",", ", ")), CreateMode.PERSISTENT);
        raises(KeeperException.NoAuthException.class, () -> other.getData("/spelling", false, null));
        for (String id : List.of("", "CN=", "cn=a; o=\"b, c\"", "1.2.3=#0c0161", "CN=J\u00f6rg+UID=1")) {
            owner.create("/valid-", null, x509(Perms.ALL, id), CreateMode.PERSISTENT_SEQUENTIAL);
        }
        for (String id : List.of("anna", "CN=a,", "=a", "XY=a", "CN=a,b", "CN=\"a", "1.2.3=#0c01")) {
            raises(KeeperException.InvalidACLException.class,
                    () -> owner.create("/invalid", null, x509(Perms.ALL, id), CreateMode.PERSISTENT));
        }
    }

    private void superUser(Site site) throws Exception {
        ZooKeeper owner = connect(site, secure, withTls(null));
        ZooKeeper admin = connect(site, secure, withTls(superStore));
        owner.addAuthInfo("digest", bytes("ann:secret"));
        List<ACL> acls = Collections.singletonList(new ACL(Perms.ALL, new Id("digest", "ann:hash")));
        owner.create("/closed", bytes("1"), acls, CreateMode.PERSISTENT);
        raises(KeeperException.NoAuthException.class, () -> owner.getData("/closed", false, null));
        equal(Site.text(admin.getData("/closed", false, null)), "1");
        List<String> identities = admin.whoAmI().stream()
                .map(info -> info.getAuthScheme() + ":" + info.getUser())
                .sorted()
                .collect(Collectors.toList());
        String subject = subjectOf(admin);
        // Servers show a super user without a name.
        equal(identities, List.of("ip:127.0.0.1", "super:", "x509:" + subject));
    }

    private void addAuth(Site site) throws Exception {
        ZooKeeper client = connect(site, secure, withTls(null));
        client.addAuthInfo("x509", bytes("anything"));
        client.exists("/", false);
        equal(client.whoAmI().size(), 2);
        BlockingQueue<KeeperState> states = new LinkedBlockingQueue<>();
        ZooKeeper anonymous = site.closeLater(
                new ZooKeeper(plain, SESSION_MS, event -> states.add(event.getState()), withoutTls()));
        equal(states.poll(SESSION_MS, TimeUnit.MILLISECONDS), KeeperState.SyncConnected);
        anonymous.addAuthInfo("x509", bytes(""));
        equal(states.poll(SESSION_MS, TimeUnit.MILLISECONDS), KeeperState.AuthFailed);
    }

    /** Three clients have one session after the other. Each has lost its connection before. */
    private void moves(Site site) throws Exception {
        ZooKeeper observer = connect(site, plain, withoutTls());
        ZooKeeper client = null;
        for (String server : List.of(secure, plain, secure)) {
            CutProxy proxy = site.closeLater(new CutProxy(server));
            ZKClientConfig config = server.equals(secure) ? withTls(null) : withoutTls();
            if (client == null) {
                client = connect(site, proxy.address(), config);
                client.create("/moving", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
            } else {
                long id = client.getSessionId();
                byte[] password = client.getSessionPasswd();
                HostProvider host =
                        new StaticHostProvider(new ConnectStringParser(proxy.address()).getServerAddresses());
                client = connected(new ZooKeeper(
                        proxy.address(), SESSION_MS, event -> {}, id, password, false, host, config));
                equal(client.getSessionId(), id);
            }
            equal(subjectOf(client).isEmpty(), server.equals(plain));
            client.setData("/moving", bytes(server), -1);
            Stat stat = observer.exists("/moving", false);
            equal(stat.getEphemeralOwner(), client.getSessionId());
            if (stat.getVersion() < 3) {
                proxy.close();
            }
        }
        client.close();
        equal(observer.exists("/moving", false), null);
    }

    private void watches(Site site) throws Exception {
        CutProxy proxy = site.closeLater(new CutProxy(secure));
        ZooKeeper client = connect(site, proxy.address(), withTls(null));
        ZooKeeper writer = connect(site, plain, withoutTls());
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        Watcher watcher = event -> {
            if (event.getPath() != null) {
                events.add(event.getType() + " " + event.getPath());
            }
        };
        writer.create("/watched", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        client.addWatch("/watched", watcher, AddWatchMode.PERSISTENT_RECURSIVE);
        int count = 500;
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String path = "/watched/" + i;
            writer.create(path, null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT, (rc, p, ctx, name) -> {}, null);
            expected.add("NodeCreated " + path);
        }
        List<String> seen = new ArrayList<>();
        while (seen.size() < count) {
            String event = events.poll(SESSION_MS, TimeUnit.MILLISECONDS);
            require(event != null, "an event after " + seen.size());
            seen.add(event);
        }
        equal(seen, expected);
        client.removeAllWatches("/watched", Watcher.WatcherType.Any, false);
        equal(events.poll(SESSION_MS, TimeUnit.MILLISECONDS), "PersistentWatchRemoved /watched");
        client.getData("/watched", watcher, null);
        proxy.cut();
        writer.setData("/watched", bytes("2"), -1);
        equal(events.poll(SESSION_MS, TimeUnit.MILLISECONDS), "NodeDataChanged /watched");
    }

    private void largeReplies(Site site) throws Exception {
        Arrays.fill(LARGE, (byte) 'x');
        ZooKeeper client = connected(site.closeLater(new ZooKeeper(secure, LONG_SESSION_MS, event -> {}, withTls(null))));
        client.create("/large", LARGE, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        // Together they exceed the 16 MiB that Okapi keeps for a connection.
        int count = 30;
        BlockingQueue<String> replies = new LinkedBlockingQueue<>();
        for (int i = 0; i < count; i++) {
            client.getData("/large", false, (rc, path, ctx, data, stat) ->
                replies.add("code " + rc + (Arrays.equals(data, LARGE) ? ", intact" : ", other data")), null);
        }
        // A limit for all replies together would measure how fast this JVM decrypts.
        for (int i = 0; i < count; i++) {
            equal(replies.poll(client.getSessionTimeout(), TimeUnit.MILLISECONDS), "code 0, intact");
        }
    }
}
