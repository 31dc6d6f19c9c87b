import io.vertx.core.Vertx;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisAPI;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** `visit` counts a visit in Redis, through a pool. */
public class App {
  public static void main(String[] args) throws Exception {
    var vertx = Vertx.vertx();
    var context = vertx.getOrCreateContext();
    var redis = RedisAPI.api(Redis.createClient(vertx, "redis://broker:6379"));
    Server.serve(args[0], Map.of("visit", (key, value) -> {
      var reply = new CompletableFuture<String>();
      context.runOnContext(ignored -> redis.incr("visits", result -> {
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
