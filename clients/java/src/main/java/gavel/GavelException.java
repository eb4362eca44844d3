package gavel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;

/** A call has failed. Match on {@link #code()} or on the subclass, because the message may change. */
public class GavelException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String code;
    private final String detail;
    private final int status;
    /** The response that caused the error, if any. */
    final transient Response response;

    GavelException(String code, String detail) {
        this(code, detail, null);
    }

    GavelException(String code, String detail, Response response) {
        super(code + ": " + detail);
        this.code = code;
        this.detail = detail;
        this.status = response == null ? 0 : response.status();
        this.response = response;
    }

    /** Returns the error code of the cluster or the client, such as {@code bad-name} or {@code bad-file}. */
    public String code() {
        return code;
    }

    /** Returns the HTTP status, or 0 if no member responded. */
    public int status() {
        return status;
    }

    /** Returns the JSON body of the error response, or a missing node. */
    public JsonNode problem() {
        return response == null ? MissingNode.getInstance() : response.problem();
    }

    String detail() {
        return detail;
    }

    boolean is(String code) {
        return this.code.equals(code);
    }
}
