import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;

/** `visit` listens to a topic until its own message arrives, as a long poll does. */
public class App {
  public static void main(String[] args) throws Exception {
    var config = new Config().setCodec(StringCodec.INSTANCE);
    config.useSingleServer().setAddress("redis://broker:6379");
    var topic = Redisson.create(config).getTopic("visits");
    Server.serve(args[0], Map.of("visit", (key, value) -> {
      var arrival = new CompletableFuture<String>();
      int listener = topic.addListener(String.class, (channel, text) -> arrival.complete(text));
      try {
        topic.publish("hello");
        return arrival.get(1, TimeUnit.SECONDS);
      } finally {
        topic.removeListener(listener);
      }
    }));
  }
}
