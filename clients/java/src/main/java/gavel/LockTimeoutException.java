package gavel;

/** The lock was still held when the timeout expired. The message names the holder. */
public final class LockTimeoutException extends GavelException {
    private static final long serialVersionUID = 1;

    LockTimeoutException(String detail) {
        super("timed-out", detail);
    }
}
