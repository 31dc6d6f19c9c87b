import java.time.Duration;
import java.util.List;
import java.util.Map;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;

/** `visit` asks a price service over HTTP/2. */
public class App {
  public static void main(String[] args) throws Exception {
    var client = new OkHttpClient.Builder()
        .protocols(List.of(Protocol.H2_PRIOR_KNOWLEDGE))
        .readTimeout(Duration.ofSeconds(1))
        .build();
    var prices = args.length > 1 ? args[1] : "prices:8000";
    var request = new Request.Builder().url("http://" + prices).build();
    Server.serve(args[0], Map.of("visit", (key, value) -> {
      try (var response = client.newCall(request).execute()) {
        return response.body().string();
      }
    }));
  }
}
