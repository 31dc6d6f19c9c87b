import java.io.File;
import java.util.Map;
import org.mapdb.DBMaker;

/** A key-value store that commits every write. */
public class App {
  public static void main(String[] args) throws Exception {
    var db = DBMaker.newFileDB(new File("data").getAbsoluteFile()).make();
    Map<String, String> entries = db.getTreeMap("entries");
    db.commit();
    Server.Operation read = (key, value) -> {
      synchronized (db) {
        return entries.get(key);
      }
    };
    Server.Operation write = (key, value) -> {
      synchronized (db) {
        try {
          entries.put(key, value);
          db.commit();
          return "ok";
        } catch (Throwable error) {
          db.rollback();
          throw error;
        }
      }
    };
    Server.serve(args[0], Map.of("read", read, "write", write));
  }
}
