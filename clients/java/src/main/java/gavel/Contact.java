package gavel;

import java.util.function.Consumer;

/** Reports the beginning and the end of each outage of a watch. */
final class Contact implements Poller.Observer {
    /** Contact is lost when a request has been retried for this long. */
    static final long OUTAGE_TIME = 2000;

    private final String name;
    private final Consumer<Boolean> listener;
    private boolean isLost;

    Contact(String name, Consumer<Boolean> listener) {
        this.name = name;
        this.listener = listener;
    }

    @Override
    public void onAttempt(GavelException failure, long retriedFor) {
        if (isLost == (failure != null) || failure != null && retriedFor < OUTAGE_TIME) {
            return;
        }
        isLost = !isLost;
        if (isLost) {
            Threads.warnAtOnce("the watch of \"" + name + "\" has lost contact with the cluster, and keeps trying: "
                    + failure.getMessage());
        }
        listener.accept(!isLost);
    }
}
