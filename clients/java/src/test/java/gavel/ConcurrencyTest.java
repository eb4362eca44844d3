package gavel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import gavel.junit.GavelExtension;
import gavel.junit.TestMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(GavelExtension.class)
@Timeout(60)
class ConcurrencyTest {
    private static void awaitQueue(Gavel gavel, int length) {
        while (gavel.inspectLock("a").queueLength() != length) {
            Thread.onSpinWait();
        }
    }

    @Test
    void aLockOutlivesItsTtlWhileTheCommonPoolIsBlocked(Gavel gavel) {
        Semaphore end = new Semaphore(0);
        int tasks = ForkJoinPool.getCommonPoolParallelism() + 1;
        for (int task = 0; task < tasks; task++) {
            ForkJoinPool.commonPool().execute(end::acquireUninterruptibly);
        }
        LockOptions options = new LockOptions().ttl(Duration.ofSeconds(3));
        try (Lock lock = gavel.async().lock("a", options).join()) {
            // This lock gets no keep-alives, so it passes on when the first would have expired without them.
            gavel.async().lock("control", options.holdAtMost(Duration.ofMillis(1))).join();
            gavel.lock("control").close();
            lock.confirm();
        } finally {
            end.release(tasks);
        }
    }

    @Test
    void aFutureThatEndsEarlyLeavesTheQueue(Gavel gavel) {
        try (Lock held = gavel.lock("a")) {
            CompletableFuture<Lock> cancelled = gavel.async().lock("a");
            CompletableFuture<Lock> timedOut = gavel.async().lock("a");
            awaitQueue(gavel, 2);
            cancelled.cancel(false);
            timedOut.orTimeout(1, TimeUnit.MILLISECONDS);
            awaitQueue(gavel, 0);
        }
        gavel.async().lock("a", new LockOptions().timeout(Duration.ZERO)).thenCompose(Lock::closeAsync).join();
        assertEquals(0, gavel.inspectLock("a").holderCount());
    }

    @Test
    void aFutureFailsWithTheExceptionOfItsJob(Gavel gavel) {
        IOException own = new IOException();
        Future<Boolean> ran = gavel.async().runOnce("a", Once.label("1"), new LockOptions(), run -> {
            throw own;
        });
        assertSame(own, assertThrows(ExecutionException.class, ran::get).getCause());
    }

    @Test
    void manyThreadsExcludeEachOther(Gavel gavel) {
        int[] counts = new int[8];
        List<CompletableFuture<Object>> threads = IntStream.range(0, 32).mapToObj(thread -> gavel.async().call(same -> {
            for (int turn = 0; turn < counts.length; turn++) {
                int index = (thread + turn) % counts.length;
                try (Lock lock = same.lock("a/" + index)) {
                    int before = counts[index];
                    same.put("count/" + index, Integer.toString(before + 1), new WriteOptions().guard(lock));
                    counts[index] = before + 1;
                }
            }
            return null;
        })).toList();
        threads.forEach(CompletableFuture::join);
        assertEquals(Collections.nCopies(8, "32"), gavel.entries("count/").stream().map(Entry::text).toList());
    }

    @Test
    void anExceptionOfItsListenerEndsAWatchWithAWarning(Gavel gavel) throws InterruptedException {
        RuntimeException own = new IllegalStateException("from the listener");
        Semaphore warnings = new Semaphore(0);
        Logger logger = Logger.getLogger("gavel");
        logger.setFilter(logged -> {
            warnings.release(logged.getMessage().contains(own.getMessage()) ? 1 : 0);
            return true;
        });
        Watch watch = gavel.watch("", update -> {
            throw own;
        });
        assertSame(own, assertThrows(ExecutionException.class, watch.whenEnded()::get).getCause());
        warnings.acquire();
        logger.setFilter(null);
    }

    @Test
    void closeAsyncEndsTheHoldAtOnceAndCannotBeCancelled(Gavel gavel) {
        for (int turn = 0; turn < 20; turn++) {
            gavel.lock("a", new LockOptions().timeout(Duration.ofSeconds(30))).closeAsync().cancel(true);
        }
    }

    @Test
    void aCacheOutlivesAnErrorOfItsListener(Gavel gavel) throws InterruptedException {
        Semaphore calls = new Semaphore(0);
        try (Cache cache = gavel.cache("", new CacheOptions().onChange(update -> {
            calls.release();
            throw new AssertionError("expected");
        }))) {
            gavel.put("a", "");
            calls.acquire();
            assertTrue(cache.awaitRevision(gavel.put("b", ""), Duration.ofSeconds(30)));
        }
    }

    @Test
    void aJobThatClosesItsOwnLockHasFailed(Gavel gavel, TestMember member) throws IOException {
        assertTrue(gavel.runOnce("a", Once.label("1"), Lock::close));
        try (InputStream job = URI.create(member.endpoint() + "/v1/runs/a").toURL().openStream()) {
            assertEquals("failed", Json.parse(job.readAllBytes()).at("/runs/0/state").asText());
        }
    }
}
