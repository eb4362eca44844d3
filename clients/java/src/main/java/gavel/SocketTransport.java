package gavel;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpConnectTimeoutException;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** Sends a request that java.net.http cannot send, on a connection of its own. It is the stream of the response. */
final class SocketTransport extends InputStream {
    private final SocketChannel channel;
    private final Runnable watchdog = this::closeIfLate;
    private InputStream in;
    private long limit;
    private volatile long deadline;
    private volatile boolean isLate;

    private SocketTransport(SocketChannel channel, long limit) {
        this.channel = channel;
        this.limit = limit;
        deadline = Clock.awake() + limit;
    }

    static Response open(Endpoint to, String address, SSLContext context, Request request, Map<String, String> headers,
            long limit, long silence) throws IOException {
        SocketAddress target = to.isUnix() ? UnixDomainSocketAddress.of(address)
                : new InetSocketAddress(InetAddress.getByName(address + to.zone()), to.port());
        SocketTransport transport = new SocketTransport(
                to.isUnix() ? SocketChannel.open(java.net.StandardProtocolFamily.UNIX) : SocketChannel.open(), limit);
        Ticker.add(transport.watchdog);
        try {
            transport.channel.connect(target);
            headers.put("Host", to.authority(to.host()));
            transport.send(to, context, HttpMessages.request(request, headers));
            Response got = HttpMessages.response(new BufferedInputStream(transport), transport);
            transport.limit = silence;
            return got;
        } catch (IOException | RuntimeException e) {
            transport.close();
            if (transport.isLate) {
                throw transport.in == null ? new HttpConnectTimeoutException("timed out")
                        : new SocketTimeoutException();
            }
            throw e;
        }
    }

    private void send(Endpoint to, SSLContext context, byte[] message) throws IOException {
        if (context == null) {
            in = Channels.newInputStream(channel);
            Channels.newOutputStream(channel).write(message);
            return;
        }
        var socket = (javax.net.ssl.SSLSocket) context.getSocketFactory()
                .createSocket(channel.socket(), to.host(), to.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        in = socket.getInputStream();
        socket.getOutputStream().write(message);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        deadline = Clock.awake() + limit;
        try {
            return in.read(into, offset, length);
        } catch (IOException e) {
            throw isLate ? new SocketTimeoutException() : e;
        }
    }

    private void closeIfLate() {
        if (Clock.awake() >= deadline) {
            isLate = true;
            close();
        }
    }

    @Override
    public void close() {
        Ticker.remove(watchdog);
        try {
            channel.close();
        } catch (IOException e) {
            Threads.warn("a connection could not be closed: " + e);
        }
    }
}
