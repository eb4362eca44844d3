import gavel.Gavel;
import gavel.Lock;
import gavel.WriteOptions;
import java.io.File;
import java.io.FileWriter;
import java.io.IOException;

/** This is the job of the Java library. ../journal.py describes what it records. */
public class OverlapJob {
    private static void log(String event) throws IOException {
        try (FileWriter journal = new FileWriter(System.getenv("JOURNAL"), true)) {
            journal.write(System.currentTimeMillis() / 1000.0 + " " + System.getenv("JOB") + " " + event + "\n");
        }
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        String name = System.getenv("LOCK");
        Gavel gavel = Gavel.create();
        try (Lock lock = gavel.lock(name)) {
            log("begin " + lock.token());
            while (new File(System.getenv("WORK")).exists()) {
                log("work");
                Thread.sleep(200);
            }
            log("wrote " + gavel.put(name, Long.toString(lock.token()), new WriteOptions().guard(lock)));
        }
    }
}
