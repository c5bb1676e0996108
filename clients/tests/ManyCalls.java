import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Sends one request, and then 100 at once on its connection. Prints the version and the status of each answer. */
class ManyCalls {
  public static void main(String[] args) throws Exception {
    HttpClient client = HttpClient.newHttpClient();
    HttpRequest request = HttpRequest.newBuilder(URI.create(args[0])).build();
    client.send(request, HttpResponse.BodyHandlers.discarding());
    List<CompletableFuture<HttpResponse<Void>>> calls =
        Stream.generate(() -> client.sendAsync(request, HttpResponse.BodyHandlers.discarding())).limit(100).toList();
    for (CompletableFuture<HttpResponse<Void>> call : calls) {
      System.out.println(call.get().version() + " " + call.get().statusCode());
    }
  }
}
