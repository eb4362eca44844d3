package gavel;

/** A lock or a session was lost: another client may hold the lock now, or soon. The message says why. */
public final class LockLostException extends GavelException {
    private static final long serialVersionUID = 1;

    LockLostException(String code, String detail, Response response) {
        super(code, detail, response);
    }
}
