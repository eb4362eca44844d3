package gavel;

/** The precondition of a write failed, so nothing was written. */
public final class ConflictException extends GavelException {
    private static final long serialVersionUID = 1;

    ConflictException(String code, String detail, Response response) {
        super(code, detail, response);
    }
}
