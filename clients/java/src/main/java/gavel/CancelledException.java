package gavel;

/**
 * The thread was interrupted during a call, and its interrupt status is still set. An acquire has been undone. A write
 * may have been applied.
 */
public final class CancelledException extends GavelException {
    private static final long serialVersionUID = 1;

    CancelledException() {
        super("cancelled", "the thread was interrupted");
    }
}
