import io.reactiverse.pgclient.PgClient;
import io.reactiverse.pgclient.PgPoolOptions;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** `visit` queries PostgreSQL through a pool. */
public class App {
  public static void main(String[] args) throws Exception {
    var vertx = Vertx.vertx();
    var context = vertx.getOrCreateContext();
    var options = new PgPoolOptions().setHost("db").setUser("postgres").setDatabase("postgres");
    var pool = PgClient.pool(vertx, options);
    Server.serve(args[0], Map.of("visit", (key, value) -> {
      var reply = new CompletableFuture<String>();
      context.runOnContext(ignored -> pool.query("select 1", result -> {
        if (result.succeeded()) {
          reply.complete("ok");
        } else {
          reply.completeExceptionally(result.cause());
        }
      }));
      return reply.get(1, TimeUnit.SECONDS);
    }));
  }
}
