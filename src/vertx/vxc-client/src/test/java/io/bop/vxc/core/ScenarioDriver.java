package io.bop.vxc.core;

import static io.bop.vxc.core.Peer.NONE;
import static io.bop.vxc.core.Peer.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.core.Peer.Asked;
import io.bop.vxc.core.Peer.Noted;
import io.bop.vxc.wire.Frame;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.LongStream;

/** Executes the steps that tests/scenarios/README.md describes. A lock's token is the sequence of its acquire. */
final class ScenarioDriver {
    private static final long TIMEOUT_MS = 600_000;
    private static final long INDEX = 20;
    private static final long LOCK_GRANTED = 40;
    private static final long SESSION_EXPIRED = 50;
    private static final long LOAD_TIMEOUT_MS = 5000;
    private static final int LOAD_VALUE_SIZE = 16 << 10;
    private static final long RENEWAL_MS = 500;
    private static final long SERVER_CLOCK_OFFSET_MS = 7_000_000;

    private final Peer peer = new Peer();
    private final Core core = peer.core;
    private final Map<String, Noted> calls = new HashMap<>();
    private final List<Noted> load = new ArrayList<>(); // the puts that have no label
    private int parked;
    private long receivedBytes;
    private long receivedMs;
    private boolean paused;

    ScenarioDriver() {
        peer.recordsMemberLists = true;
        core.setOthers(true);
    }

    void step(String[] words) {
        drive(() -> execute(words));
    }

    /** Handles the connection as {@code Connection} does. */
    private void drive(Runnable action) {
        try {
            action.run();
        } catch (VxcException e) {
            assertNotEquals(VxcError.EPROTO, e.error(), e.getMessage());
            parked += core.mustPark() ? 1 : 0;
            core.disconnected(e.text(), peer.nowMs);
            peer.asked.clear();
        }
        parked = core.keepsParked() ? parked : 0;
        peer.send();
    }

    private void execute(String[] words) {
        switch (words[0]) {
            case "session":
                peer.leaseMs = Long.parseLong(words[1]);
                peer.wantSession(0, Long.parseLong(words[2]));
                peer.ready();
                reply("member_list", "ok");
                break;
            case "wait":
            case "idle":
                advance(peer.nowMs + Long.parseLong(words[1]), words[0].equals("idle"));
                break;
            case "burst":
                if (words.length > 2) {
                    LongStream.range(0, Long.parseLong(words[1]))
                            .forEach(i -> load.add(peer.call(LOAD_TIMEOUT_MS, false, Kind.MAP_GET, NONE, NONE)));
                } else {
                    burst(Long.parseLong(words[1]));
                }
                break;
            case "load":
                load(Long.parseLong(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3]));
                break;
            case "batches":
                commitBatches(peer.nowMs + Long.parseLong(words[1]), Long.parseLong(words[2]),
                        Long.parseLong(words[3]));
                break;
            case "alone":
                core.setOthers(false);
                break;
            case "count":
                load.removeIf(Noted::isOver);
                break;
            case "pause":
                peer.nowMs += Long.parseLong(words[1]);
                break;
            case "delay":
                paused = words[2].equals("paused");
                delay(peer.nowMs + Long.parseLong(words[1]));
                break;
            case "read":
                readInput();
                break;
            case "renew":
                renew(peer.nowMs - Long.parseLong(words[1]));
                break;
            case "call":
                calls.put(words[1], call(words[1], words[2], words.length > 3 ? words[3] : null));
                break;
            case "reply":
                reply(words[1], words[2]);
                break;
            case "grant":
                peer.event(Kind.EVENT_LOCK, INDEX, 0L, token(words[1]), LOCK_GRANTED, bytes(words[1]), token(words[1]));
                break;
            case "expire":
                peer.event(Kind.EVENT_SESSION, INDEX, 0L, core.sessionId(), SESSION_EXPIRED);
                break;
            case "closing":
                peer.event(Kind.EVENT_CLOSING);
                break;
            case "close":
                peer.disconnect();
                break;
            case "close-parked":
                assertTrue(parked > 0, "no connection is parked");
                parked--;
                core.closed(peer.nowMs);
                break;
            case "connect":
                assertTrue(core.isDown(), "already connected");
                peer.connect();
                peer.answerHello(true, "");
                break;
            case "expect":
                expect(words[1], words[2], words[words.length - 1]);
                break;
            default:
                throw new IllegalArgumentException("unknown step " + words[0]);
        }
    }

    private void advance(long endMs, boolean answersPings) {
        while (core.dueMs() <= endMs) {
            drive(() -> peer.tick(Math.max(core.dueMs(), peer.nowMs) - peer.nowMs));
            if (answersPings && oldest("ping") != null) {
                reply("ping", "ok");
            }
        }
        peer.nowMs = endMs;
    }

    private void burst(long count) {
        for (long i = 0; i < count; i++) {
            load.add(peer.call(LOAD_TIMEOUT_MS, false, Kind.MAP_PUT, bytes("load"), NONE, new byte[LOAD_VALUE_SIZE], 0L,
                    false));
        }
        peer.send();
    }

    private void load(long ms, long callsPerS, long responsesPerS) {
        for (long i = 0; i < ms; i++) {
            burst((i + 1) * callsPerS / 1000 - i * callsPerS / 1000);
            advance(peer.nowMs + 1, true);
            if ((i + 1) * responsesPerS / 1000 > i * responsesPerS / 1000 && oldest("map_put") != null) {
                reply("map_put", "ok");
            }
        }
    }

    private void commitBatches(long endMs, long commitMs, long putsPerS) {
        while (peer.nowMs < endMs) {
            advance(peer.nowMs + 1, true);
            long count = peer.asked.stream().filter(request -> request.kind() == Kind.MAP_PUT).count();
            advance(peer.nowMs + commitMs + count * 1000 / putsPerS, true);
            for (int i = 0; i < count; i++) {
                reply("map_put", "ok");
            }
        }
        advance(peer.nowMs + 1, true);
    }

    private void readInput() {
        if (receivedBytes != peer.sentBytes) {
            receivedBytes = peer.sentBytes;
            receivedMs = peer.nowMs;
        }
    }

    private void renew(long contactMs) {
        peer.event(Kind.EVENT_RENEWAL, core.sessionId(), receivedBytes, SERVER_CLOCK_OFFSET_MS + receivedMs,
                SERVER_CLOCK_OFFSET_MS + contactMs, paused);
    }

    private void delay(long endMs) {
        while (peer.nowMs < endMs && !core.isDown()) {
            advance(peer.nowMs + RENEWAL_MS, false);
            if (!paused) {
                readInput();
            }
            renew(paused ? peer.nowMs : receivedMs);
        }
    }

    private void sendFragments(Asked request, boolean corrupt) {
        ByteBuffer whole = Frame.encode(Frame.RESPONSE, Kind.VALUE_REPLY.number, request.frame.requestId,
                new Message(Kind.VALUE_REPLY, INDEX, null).encode());
        whole.array()[Frame.HEADER_SIZE] ^= (byte) (corrupt ? 1 : 0);
        while (whole.hasRemaining()) {
            byte[] part = {whole.get()};
            int flags = Frame.EVENT | (whole.hasRemaining() ? Frame.MORE : 0);
            renew(peer.nowMs);
            peer.receive(Frame.encode(flags, Kind.FRAGMENT.number, 0, part));
        }
    }

    private Noted call(String label, String operation, String argument) {
        long timeoutMs = argument == null || operation.equals("release") ? TIMEOUT_MS : Long.parseLong(argument);
        switch (operation) {
            case "put":
                return peer.call(timeoutMs, false, Kind.MAP_PUT, bytes("m"), bytes(label), NONE, 0L, false);
            case "large-put":
                return peer.call(timeoutMs, false, Kind.MAP_PUT, bytes("m"), bytes(label),
                        new byte[Limits.WINDOW_BYTES_FIRST], 0L, false);
            case "get":
            case "stale-get":
                return peer.call(timeoutMs, operation.equals("stale-get"), Kind.MAP_GET, bytes("m"), bytes(label));
            case "members":
                return peer.call(timeoutMs, false, Kind.MEMBER_LIST);
            case "acquire":
                return peer.call(timeoutMs, false, Kind.LOCK_ACQUIRE, bytes(label), -1L);
            case "release":
                return peer.call(timeoutMs, false, Kind.LOCK_RELEASE, bytes(argument), token(argument));
            case "close":
                return peer.call(timeoutMs, false, Kind.SESSION_CLOSE);
            default:
                throw new IllegalArgumentException("unknown call " + operation);
        }
    }

    private void reply(String kind, String outcome) {
        Asked request = oldest(kind);
        assertTrue(peer.asked.remove(request), "no such request is outstanding");
        if (outcome.equals("ok")) {
            succeed(request);
        } else if (outcome.equals("large")) {
            peer.reply(request, Kind.VALUE_REPLY, INDEX, new byte[Limits.WINDOW_BYTES_FIRST / 2]);
        } else if (outcome.endsWith("fragments")) {
            sendFragments(request, outcome.startsWith("corrupt"));
        } else if (outcome.equals("queued")) {
            peer.reply(request, Frame.RESPONSE | Frame.MORE, Kind.LOCK_REPLY, INDEX, false, 0L, 1L);
        } else {
            peer.error(request, VxcError.valueOf(outcome).code, "");
        }
    }

    private void succeed(Asked request) {
        Kind kind = request.kind().reply();
        switch (kind) {
            case PONG:
                peer.reply(request, Frame.RESPONSE | Frame.PONG, kind);
                break;
            case SESSION_REPLY:
                peer.reply(request, kind, INDEX, core.sessionId(), NONE, peer.leaseMs, true, false, 0L);
                reply("member_list", "ok");
                break;
            case LOCK_REPLY:
                peer.reply(request, kind, INDEX, true, request.frame.sequence, 0L);
                break;
            case PAGE_REPLY:
                peer.reply(request, kind, INDEX, null, Collections.emptyList());
                break;
            case VALUE_REPLY:
                peer.reply(request, kind, INDEX, null);
                break;
            case TRUTH_REPLY:
                peer.reply(request, kind, INDEX, true);
                break;
            case DONE_REPLY:
                peer.reply(request, kind, INDEX);
                break;
            default:
                throw new IllegalArgumentException("unknown response " + kind);
        }
    }

    private void expect(String what, String subject, String expected) {
        switch (what) {
            case "result":
                if (!expected.equals("failed") || calls.get(subject).failure == null) {
                    assertEquals(expected, result(calls.get(subject)));
                }
                break;
            case "held":
                assertEquals(expected, core.holds(token(subject), peer.nowMs) ? "yes" : "no");
                break;
            case "lost":
                assertEquals(expected, peer.told.contains("lock " + subject + " " + token(subject)) ? "yes" : "no");
                break;
            case "sent":
            case "unsent":
                assertEquals(what, oldest(subject) != null ? "sent" : "unsent");
                break;
            case "connection":
                assertEquals(expected, core.isDown() ? "down" : "up");
                break;
            case "floor":
                assertEquals(Long.parseLong(expected), oldest(subject).frame.floor);
                break;
            case "outstanding":
                assertEquals(expected, peer.asked.stream().map(ScenarioDriver::label).filter(label -> !label.isEmpty())
                        .reduce((labels, label) -> labels + "," + label).orElse("none"));
                break;
            case "requests":
                assertInRange(expected, peer.asked.size());
                break;
            case "load":
                assertInRange(expected, load.stream().map(ScenarioDriver::result)
                        .filter(subject.equals("busy") ? "EBUSY"::equals : subject::equals).count());
                break;
            case "parked":
                assertEquals(Integer.parseInt(expected), parked);
                break;
            case "doubts":
                assertEquals(Long.parseLong(expected),
                        peer.told.stream().filter(notice -> notice.startsWith("doubtful")).count());
                break;
            default:
                throw new IllegalArgumentException("unknown expectation " + what);
        }
    }

    /** @param range N or MIN..MAX */
    private static void assertInRange(String range, long count) {
        String[] bounds = range.split("\\.\\.");
        assertTrue(count >= Long.parseLong(bounds[0]) && count <= Long.parseLong(bounds[bounds.length - 1]),
                "the count is " + count);
    }

    private static String label(Asked request) {
        switch (request.kind()) {
            case MAP_PUT:
            case MAP_GET:
                return request.message.text("key");
            case LOCK_ACQUIRE:
                return request.message.text("lock");
            default:
                return "";
        }
    }

    private static String result(Noted call) {
        if (call.failure == null) {
            return call.isOver() ? "ok" : "pending";
        }
        return call.failure.isUnknown() ? "unknown" : call.failure.error().name();
    }

    private long token(String label) {
        return calls.get(label).sequence();
    }

    private Asked oldest(String name) {
        Kind kind = Kind.valueOf(name.toUpperCase(Locale.ROOT));
        return peer.asked.stream().filter(request -> request.kind() == kind).findFirst().orElse(null);
    }
}
