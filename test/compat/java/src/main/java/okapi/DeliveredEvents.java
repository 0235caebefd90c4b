package okapi;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.ClientCnxn;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.extension.BeforeTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Removes the races between a test of Apache's and the event threads of its clients. The tests of persistent watches
 * collect events in a field {@code events}, and assume that an event which a client has received is in that queue:
 * {@code testDefaultWatcher} when it clears the event of the connection, and {@code PersistentWatcherACLTest} within
 * 500 ms. This JUnit extension makes that true. It sends nothing to the server and does not wait for it.
 */
public final class DeliveredEvents implements BeforeTestExecutionCallback {
    @Override
    public void beforeTestExecution(ExtensionContext context) throws ReflectiveOperationException {
        Object test = context.getRequiredTestInstance();
        for (Field field : test.getClass().getDeclaredFields()) {
            if (field.getName().equals("events") && field.getType() == BlockingQueue.class) {
                field.setAccessible(true);
                field.set(test, queueOf(test));
            }
        }
    }

    private static BlockingQueue<WatchedEvent> queueOf(Object test) {
        return new LinkedBlockingQueue<>() {
            @Override
            public void clear() {
                awaitEventThreads(test);
                super.clear();
            }

            @Override
            public WatchedEvent poll(long timeout, TimeUnit unit) throws InterruptedException {
                awaitEventThreads(test);
                return super.poll(timeout, unit);
            }
        };
    }

    /** Waits until each open client of a test has delivered the events that it has received. */
    private static void awaitEventThreads(Object test) {
        try {
            Method queueCallback = ClientCnxn.class.getDeclaredMethod(
                "queueCallback", AsyncCallback.class, int.class, String.class, Object.class);
            queueCallback.setAccessible(true);
            Class<?> base = Class.forName("org.apache.zookeeper.test.ClientBase");
            for (Object client : (List<?>) read(base, "allClients", test)) {
                if (((ZooKeeper) client).getState().isAlive()) {
                    CountDownLatch reached = new CountDownLatch(1);
                    AsyncCallback.VoidCallback callback = (code, path, context) -> reached.countDown();
                    queueCallback.invoke(read(ZooKeeper.class, "cnxn", client), callback, 0, "/", null);
                    reached.await();
                }
            }
        } catch (ReflectiveOperationException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Object read(Class<?> owner, String name, Object instance) throws ReflectiveOperationException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(instance);
    }
}
