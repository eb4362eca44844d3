import gavel.Cache;
import gavel.CacheOptions;
import gavel.Change;
import gavel.Gavel;
import java.nio.file.Path;
import java.util.Locale;

/** Follows the configuration under app/. With a FILE, it can start during an outage. Usage: ConfigCache [FILE] */
public class ConfigCache {
    public static void main(String[] arguments) throws InterruptedException {
        CacheOptions options = new CacheOptions().onChange(update -> update.changes().forEach(ConfigCache::print))
                .onState(state -> System.out.println("state: " + state.name().toLowerCase(Locale.ROOT)));
        if (arguments.length > 0) {
            options = options.file(Path.of(arguments[0]));
        }
        Cache config = Gavel.create().cache("app/", options);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            config.close(); // This writes the latest changes to the file.
            Runtime.getRuntime().halt(0);
        }));
        System.out.println("loaded " + config.snapshot().entries().size() + " keys");
        Thread.sleep(Long.MAX_VALUE);
    }

    static void print(Change change) {
        System.out.println(change.key() + change.entry().map(entry -> " = " + entry.text()).orElse(" deleted"));
    }
}
