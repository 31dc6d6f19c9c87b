import java.io.File;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Paths;

/**
 * JVM agent that makes the JaCoCo agent save its data when planc asks for it. JaCoCo itself saves
 * only at exit. linux/coverage_snapshot/hooks.py describes the protocol.
 */
public final class PlancSaveOnRequest implements Runnable {
    private static final long POLL_MILLISECONDS = 20;
    private static final long START_MILLISECONDS = 10000;

    public static void premain(String unused) throws InterruptedException {
        if (System.getenv("PLANC_COVERAGE_SAVERS") == null) {
            return;
        }
        PlancSaveOnRequest hook = new PlancSaveOnRequest();
        Thread thread = new Thread(hook, "planc coverage");
        thread.setDaemon(true);
        synchronized (hook) {
            thread.start();
            hook.wait(START_MILLISECONDS);
        }
    }

    @Override
    public void run() {
        try {
            Object jacoco = Class.forName("org.jacoco.agent.rt.RT").getMethod("getAgent").invoke(null);
            Method dump = Class.forName("org.jacoco.agent.rt.IAgent").getMethod("dump", boolean.class);
            File announcement = new File(System.getenv("PLANC_COVERAGE_SAVERS"), idOf("/proc/self"));
            byte[] text = ("Java 0 " + idOf("/proc/thread-self")).getBytes("UTF-8");
            // The first round loads the classes, which may be impossible in a stopped JVM.
            while (true) {
                if (!announcement.exists()) {
                    dump.invoke(jacoco, false);
                    Files.write(announcement.toPath(), text);
                    started();
                }
                Thread.sleep(POLL_MILLISECONDS);
            }
        } catch (Exception | LinkageError error) {
            System.err.println("planc: coverage is saved only at exit: " + error);
            started();
        }
    }

    private synchronized void started() {
        notifyAll();
    }

    private static String idOf(String link) throws java.io.IOException {
        return Files.readSymbolicLink(Paths.get(link)).getFileName().toString();
    }
}
