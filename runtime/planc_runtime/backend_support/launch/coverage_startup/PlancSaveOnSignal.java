import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import sun.misc.Signal;

/**
 * JVM agent that makes the JaCoCo agent save its data when planc asks for it. JaCoCo itself saves
 * only at exit. linux/coverage_snapshot/signalled_savers.py describes the protocol.
 */
public final class PlancSaveOnSignal {
    public static void premain(String unused) {
        String savers = System.getenv("PLANC_COVERAGE_SAVERS");
        try {
            Object jacoco = Class.forName("org.jacoco.agent.rt.RT").getMethod("getAgent").invoke(null);
            Method dump = Class.forName("org.jacoco.agent.rt.IAgent").getMethod("dump", boolean.class);
            String pid = Files.readSymbolicLink(Paths.get("/proc/self")).toString();
            Path announcement = Paths.get(savers, pid);
            Signal signal = new Signal("STKFLT");
            Signal.handle(signal, received -> save(jacoco, dump, announcement, received));
            // The first save also loads the classes, so that the one before a crash is quick.
            save(jacoco, dump, announcement, signal);
        } catch (Exception | LinkageError error) {
            System.err.println("planc: coverage is saved only at exit: " + error);
        }
    }

    private static void save(Object jacoco, Method dump, Path announcement, Signal signal) {
        try {
            dump.invoke(jacoco, false);
            Files.write(announcement, ("Java " + signal.getNumber()).getBytes("UTF-8"));
        } catch (Exception error) {
            System.err.println("planc: coverage was not saved: " + error);
        }
    }
}
