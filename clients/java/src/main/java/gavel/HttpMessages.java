package gavel;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/** Writes and reads HTTP/1.1 messages: the parts of a batch, and those of a {@link SocketTransport}. */
final class HttpMessages {
    private static final int LONGEST_LINE = 64 << 10;
    private static final int MOST_HEADERS = 256;

    private HttpMessages() {}

    /** The values of the headers have no line breaks, because {@link Text#note} rejects them. */
    static byte[] request(Request request, Map<String, String> headers) {
        StringBuilder head = new StringBuilder(request.method + " " + request.target + " HTTP/1.1\r\n");
        headers.forEach((name, value) -> head.append(name).append(": ").append(value).append("\r\n"));
        if (!request.method.equals("GET")) {
            head.append("Content-Length: ").append(request.body.length).append("\r\n");
        }
        byte[] bytes = head.append("\r\n").toString().getBytes(UTF_8);
        byte[] message = Arrays.copyOf(bytes, bytes.length + request.body.length);
        System.arraycopy(request.body, 0, message, bytes.length, request.body.length);
        return message;
    }

    /** Reads the head of the next final response. Closing its body closes the connection. */
    static Response response(InputStream in, InputStream connection) throws IOException {
        int status;
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        do {
            String first = line(in);
            if (!first.startsWith("HTTP/1.") || first.length() < 12) {
                throw new ProtocolException("the response is not HTTP");
            }
            status = (int) size(first.substring(9, 12), 10);
            headers.clear();
            for (String line = line(in); !line.isEmpty(); line = line(in)) {
                int colon = line.indexOf(':');
                if (colon < 0 || headers.size() == MOST_HEADERS) {
                    throw new ProtocolException("the response has invalid headers");
                }
                headers.put(line.substring(0, colon), line.substring(colon + 1).strip());
            }
        } while (status < 200);
        Body body = new Body(in, connection, headers.containsKey("Transfer-Encoding"),
                size(headers.getOrDefault("Content-Length", "0"), 10));
        return new Response(status, name -> headers.getOrDefault(name, ""), null, body);
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0 || line.length() == LONGEST_LINE) {
                throw new EOFException("the response was cut short");
            }
            if (next != '\r') {
                line.append((char) next);
            }
        }
        return line.toString();
    }

    private static long size(String digits, int radix) throws ProtocolException {
        try {
            return Integer.toUnsignedLong(Integer.parseUnsignedInt(digits, radix));
        } catch (NumberFormatException e) {
            throw new ProtocolException("the response has an invalid number");
        }
    }

    private static final class Body extends InputStream {
        private final InputStream in;
        private final InputStream connection;
        private boolean hasMoreChunks;
        private long left;

        Body(InputStream in, InputStream connection, boolean isChunked, long length) {
            this.in = in;
            this.connection = connection;
            hasMoreChunks = isChunked;
            left = isChunked ? 0 : length;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            if (left == 0 && hasMoreChunks) {
                String line = line(in); // An empty line ends the previous chunk.
                left = size((line.isEmpty() ? line(in) : line).split(";", 2)[0].strip(), 16);
                hasMoreChunks = left > 0;
            }
            if (left == 0) {
                return -1;
            }
            int count = in.read(into, offset, (int) Math.min(length, left));
            if (count < 0) {
                throw new EOFException("the response was cut short");
            }
            left -= count;
            return count;
        }

        @Override
        public byte[] readAllBytes() throws IOException {
            // The inherited method allocates 8 KiB even for the small body of a part.
            return hasMoreChunks ? super.readAllBytes() : readNBytes((int) Math.min(left, Integer.MAX_VALUE));
        }

        @Override
        public void close() throws IOException {
            connection.close();
        }
    }
}
