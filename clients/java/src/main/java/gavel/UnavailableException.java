package gavel;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import javax.net.ssl.SSLException;

/** No member completed the request in time. A write that was sent may have been applied. */
public final class UnavailableException extends GavelException {
    private static final long serialVersionUID = 1;

    /** Orders the failures of attempts by how much they tell the user. */
    enum Rank { SILENCE, BROKEN_LINK, MISCONFIGURED, MEMBER_ERROR }

    private final Rank rank;

    UnavailableException(String code, String detail, Response response) {
        super(code, detail, response);
        rank = Rank.MEMBER_ERROR;
    }

    UnavailableException(String code, String detail, Rank rank) {
        super(code, detail);
        this.rank = rank;
    }

    static UnavailableException unreachable(Endpoint endpoint, IOException failure) {
        Rank rank = Rank.BROKEN_LINK;
        String why = failure instanceof ConnectException ? "cannot connect" : failure.toString();
        for (Throwable cause = failure; cause != null && rank == Rank.BROKEN_LINK; cause = cause.getCause()) {
            if (cause instanceof HttpTimeoutException || cause instanceof SocketTimeoutException) {
                rank = Rank.SILENCE;
                why = "timed out";
            } else if (cause instanceof SSLException) {
                rank = Rank.MISCONFIGURED;
                why = "TLS failed, so check the certificates and the CA: " + cause.getMessage();
            } else if (cause instanceof UnresolvedAddressException || cause instanceof UnknownHostException) {
                rank = Rank.MISCONFIGURED;
                why = "the host name was not resolved";
            }
        }
        return new UnavailableException("unreachable", endpoint.text() + ": " + why, rank);
    }

    boolean isSilence() {
        return rank == Rank.SILENCE;
    }

    /** Returns the failure that tells the user more. The earlier one may be null. */
    UnavailableException orEarlier(UnavailableException earlier) {
        return earlier != null && earlier.rank.compareTo(rank) > 0 ? earlier : this;
    }
}
