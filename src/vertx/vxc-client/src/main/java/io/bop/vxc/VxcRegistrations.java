package io.bop.vxc;

import static io.bop.vxc.Arguments.name;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import io.bop.vxc.wire.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * The event bus registrations of the namespace. A registration belongs to the session that added it and is removed with
 * it. Once an addition has completed, every later read sees it. See {@link Handle} for how calls complete.
 */
public final class VxcRegistrations extends Handle<VxcRegistrations> {
    VxcRegistrations(VxcClient client, CallMode mode) {
        super(client, null, mode);
    }

    @Override
    VxcRegistrations with(CallMode mode) {
        return new VxcRegistrations(client, mode);
    }

    /** Adds a registration. This session becomes its owner, even if another session owned it before. */
    public CompletionStage<Void> add(String address, Registration registration) {
        return done(() -> adding(address, registration));
    }

    /** Removes a registration, whichever session owns it. Returns whether it existed. */
    public CompletionStage<Boolean> remove(String address, String nodeId, long seq) {
        return truth(() -> message(Kind.REGISTRATION_REMOVE, name(address), name(nodeId), seq));
    }

    /** Returns all registrations of the address, in the order in which they were added. */
    public CompletionStage<List<Registration>> get(String address) {
        return call(() -> message(Kind.REGISTRATION_GET, name(address)), reply -> Registration.of(reply.pairs("rows")));
    }

    /** Atomically replaces all registrations of this session with the given ones, which are keyed by address. */
    public CompletionStage<Void> resync(Map<String, List<Registration>> own) {
        return done(() -> {
            List<Part> parts = new ArrayList<>();
            own.forEach((address, registrations) ->
                    registrations.forEach(registration -> parts.add(Part.of(adding(address, registration)))));
            return message(Kind.REGISTRATION_RESYNC, parts);
        });
    }

    /** Returns all addresses of the namespace, reading page by page like {@link VxcMap#keys}. */
    public CompletionStage<List<String>> addresses() {
        return Pages.all(cursor -> page(() -> message(Kind.REGISTRATION_LIST, cursor, 0L)),
                entry -> Arguments.text(entry.key()));
    }

    /**
     * Adds a watch like {@link VxcClient#watch}, with this handle's timeout.
     *
     * @param address the address, or {@code null} for all addresses
     */
    public CompletionStage<Watch> watch(String address, WatchListener listener) {
        try {
            WatchTarget target = address == null ? WatchTarget.registrations() : WatchTarget.registrations(address);
            return client.submit(new WatchCall(client, client.watches(), target, listener, mode));
        } catch (VxcException tooBig) {
            return client.failed(tooBig);
        }
    }

    private static Message adding(String address, Registration registration) {
        return message(Kind.REGISTRATION_ADD, name(address), name(registration.nodeId()), registration.seq(),
                Arguments.value(registration.data()));
    }
}
