package io.bop.vxc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdmissionTest {
    private static ClientCall<Void> call(int size) {
        Message put = new Message(Kind.MAP_PUT, new byte[0], new byte[0], new byte[size], 0L, false);
        return new ClientCall<>(null, put, new CallMode(1000), reply -> null);
    }

    private static List<ClientCall<?>> enter(Admission admission, int count) {
        List<ClientCall<?>> calls = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            calls.add(call(1));
            admission.enter(calls.get(i));
        }
        return calls;
    }

    @Test
    void withoutAQueueOneTooManyIsBusy() {
        Admission admission = new Admission(0);
        List<ClientCall<?>> calls = enter(admission, Limits.PENDING_MAX);
        VxcException busy = assertThrows(VxcException.class, () -> admission.enter(call(1)));
        assertEquals(VxcError.EBUSY, busy.error());
        calls.get(0).releaseSlot();
        admission.enter(call(1));
    }

    @Test
    void aQueueAdmitsThatManyMore() {
        Admission admission = new Admission(100);
        enter(admission, Limits.PENDING_MAX + 100);
        VxcException busy = assertThrows(VxcException.class, () -> admission.enter(call(1)));
        assertTrue(busy.getMessage().contains("4196 calls"), busy.getMessage());
    }

    @Test
    void bytesAreBoundedToo() {
        Admission admission = new Admission(1000);
        ClientCall<?> large = call(8 << 20);
        for (int i = 0; i < 15; i++) { // with their names and lengths, 16 exceed 128 MiB
            admission.enter(large);
        }
        assertThrows(VxcException.class, () -> admission.enter(large));
        large.releaseSlot();
        admission.enter(large);
    }
}
