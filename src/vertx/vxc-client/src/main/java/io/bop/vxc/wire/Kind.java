package io.bop.vxc.wire;

import static io.bop.vxc.wire.Role.EVENT;
import static io.bop.vxc.wire.Role.READ;
import static io.bop.vxc.wire.Role.RECORD;
import static io.bop.vxc.wire.Role.REPLY;
import static io.bop.vxc.wire.Role.WRITE;
import static io.bop.vxc.wire.Trait.LOCAL;
import static io.bop.vxc.wire.Trait.MEMBERSHIP;
import static io.bop.vxc.wire.Trait.REPEATABLE;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * The message kinds of the protocol, each with its number, role, usual reply, fields and traits.
 *
 * <p>{@code tests/vectors/generate.c} writes the constants from {@code src/wire/message.def} and
 * {@code src/base/operation.def}. Do not edit them.
 */
public enum Kind {
    // begin kinds
    JOIN(1, WRITE, "join_reply", "node_id:BYTES"),
    JOIN_REPLY(2, REPLY, null, "code:CODE connection_id:U64"),
    LEAVE(3, WRITE, "leave_reply", "node_id:BYTES"),
    LEAVE_REPLY(4, REPLY, null, "code:CODE"),
    GET_NODES(5, READ, "get_nodes_reply", ""),
    GET_NODES_REPLY(6, REPLY, null, "code:CODE nodes:ITEMS"),
    CREATE_MAP(7, WRITE, "create_map_reply", "name:BYTES"),
    CREATE_MAP_REPLY(8, REPLY, null, "code:CODE map_name:BYTES"),
    LEGACY_MAP_PUT(9, WRITE, "legacy_map_put_reply", "map_name:BYTES key:BYTES value:BYTES"),
    LEGACY_MAP_PUT_REPLY(10, REPLY, null, "code:CODE"),
    LEGACY_MAP_GET(11, READ, "legacy_map_get_reply", "map_name:BYTES key:BYTES"),
    LEGACY_MAP_GET_REPLY(12, REPLY, null, "code:CODE value:OPT_BYTES"),
    LEGACY_MAP_REMOVE(13, WRITE, "legacy_map_remove_reply", "map_name:BYTES key:BYTES"),
    LEGACY_MAP_REMOVE_REPLY(14, REPLY, null, "code:CODE"),
    LEGACY_MAP_SIZE(15, READ, "legacy_map_size_reply", "map_name:BYTES"),
    LEGACY_MAP_SIZE_REPLY(16, REPLY, null, "code:CODE size:U64"),
    CREATE_SET(17, WRITE, "create_set_reply", "name:BYTES"),
    CREATE_SET_REPLY(18, REPLY, null, "code:CODE set_name:BYTES"),
    LEGACY_SET_ADD(19, WRITE, "legacy_set_add_reply", "set_name:BYTES value:BYTES"),
    LEGACY_SET_ADD_REPLY(20, REPLY, null, "code:CODE"),
    LEGACY_SET_REMOVE(21, WRITE, "legacy_set_remove_reply", "set_name:BYTES value:BYTES"),
    LEGACY_SET_REMOVE_REPLY(22, REPLY, null, "code:CODE"),
    LEGACY_SET_CONTAINS(23, READ, "legacy_set_contains_reply", "set_name:BYTES value:BYTES"),
    LEGACY_SET_CONTAINS_REPLY(24, REPLY, null, "code:CODE contains:BOOL"),
    LEGACY_SET_SIZE(25, READ, "legacy_set_size_reply", "set_name:BYTES"),
    LEGACY_SET_SIZE_REPLY(26, REPLY, null, "code:CODE size:U64"),
    CREATE_COUNTER(27, WRITE, "create_counter_reply", "name:BYTES"),
    CREATE_COUNTER_REPLY(28, REPLY, null, "code:CODE counter_name:BYTES"),
    LEGACY_COUNTER_GET(29, READ, "legacy_counter_get_reply", "counter_name:BYTES"),
    LEGACY_COUNTER_GET_REPLY(30, REPLY, null, "code:CODE value:I64"),
    COUNTER_INCREMENT(31, WRITE, "counter_increment_reply", "counter_name:BYTES delta:I64"),
    COUNTER_INCREMENT_REPLY(32, REPLY, null, "code:CODE new_value:I64"),
    CREATE_LOCK(33, WRITE, "create_lock_reply", "name:BYTES"),
    CREATE_LOCK_REPLY(34, REPLY, null, "code:CODE lock_name:BYTES"),
    LEGACY_LOCK_ACQUIRE(35, WRITE, "legacy_lock_acquire_reply", "lock_name:BYTES"),
    LEGACY_LOCK_ACQUIRE_REPLY(36, REPLY, null, "code:CODE acquired:BOOL queue_position:OPT_U64"),
    LEGACY_LOCK_RELEASE(37, WRITE, "legacy_lock_release_reply", "lock_name:BYTES"),
    LEGACY_LOCK_RELEASE_REPLY(38, REPLY, null, "code:CODE"),
    LOCK_SYNC(39, READ, "lock_sync_reply", "held_locks:ITEMS"),
    LOCK_SYNC_REPLY(40, REPLY, null, "code:CODE synchronized_locks:ITEMS failed_locks:ITEMS"),
    CREATE_MULTIMAP(41, WRITE, "create_multimap_reply", "name:BYTES"),
    CREATE_MULTIMAP_REPLY(42, REPLY, null, "code:CODE multimap_name:BYTES"),
    LEGACY_MULTIMAP_PUT(43, WRITE, "legacy_multimap_put_reply", "multimap_name:BYTES key:BYTES value:BYTES"),
    LEGACY_MULTIMAP_PUT_REPLY(44, REPLY, null, "code:CODE"),
    LEGACY_MULTIMAP_GET(45, READ, "legacy_multimap_get_reply", "multimap_name:BYTES key:BYTES"),
    LEGACY_MULTIMAP_GET_REPLY(46, REPLY, null, "code:CODE values:ITEMS"),
    LEGACY_MULTIMAP_REMOVE(47, WRITE, "legacy_multimap_remove_reply", "multimap_name:BYTES key:BYTES"),
    LEGACY_MULTIMAP_REMOVE_REPLY(48, REPLY, null, "code:CODE"),
    MULTIMAP_REMOVE_VALUE(49, WRITE, "multimap_remove_value_reply", "multimap_name:BYTES key:BYTES value:BYTES"),
    MULTIMAP_REMOVE_VALUE_REPLY(50, REPLY, null, "code:CODE"),
    LEGACY_MULTIMAP_SIZE(51, READ, "legacy_multimap_size_reply", "multimap_name:BYTES"),
    LEGACY_MULTIMAP_SIZE_REPLY(52, REPLY, null, "code:CODE size:U64"),
    LEGACY_MULTIMAP_KEY_SIZE(53, READ, "legacy_multimap_key_size_reply", "multimap_name:BYTES key:BYTES"),
    LEGACY_MULTIMAP_KEY_SIZE_REPLY(54, REPLY, null, "code:CODE size:U64"),
    LEGACY_CONTAINS_KEY(55, READ, "legacy_contains_key_reply", "multimap_name:BYTES key:BYTES"),
    LEGACY_CONTAINS_KEY_REPLY(56, REPLY, null, "code:CODE contains:BOOL"),
    LEGACY_CONTAINS_VALUE(57, READ, "legacy_contains_value_reply", "multimap_name:BYTES value:BYTES"),
    LEGACY_CONTAINS_VALUE_REPLY(58, REPLY, null, "code:CODE contains:BOOL"),
    LEGACY_CONTAINS_ENTRY(59, READ, "legacy_contains_entry_reply", "multimap_name:BYTES key:BYTES value:BYTES"),
    LEGACY_CONTAINS_ENTRY_REPLY(60, REPLY, null, "code:CODE contains:BOOL"),
    LEGACY_KEYS(61, READ, "legacy_keys_reply", "multimap_name:BYTES"),
    LEGACY_KEYS_REPLY(62, REPLY, null, "code:CODE keys:ITEMS"),
    LEGACY_VALUES(63, READ, "legacy_values_reply", "multimap_name:BYTES"),
    LEGACY_VALUES_REPLY(64, REPLY, null, "code:CODE values:ITEMS"),
    LEGACY_ENTRIES(65, READ, "legacy_entries_reply", "multimap_name:BYTES"),
    LEGACY_ENTRIES_REPLY(66, REPLY, null, "code:CODE entries:MULTI"),
    LEGACY_CLEAR(67, WRITE, "legacy_clear_reply", "multimap_name:BYTES"),
    LEGACY_CLEAR_REPLY(68, REPLY, null, "code:CODE"),
    LEGACY_ERROR(69, REPLY, null, "code:CODE error:BYTES"),
    LEADER_REDIRECT(70, REPLY, null, "code:CODE leader_address:OPT_BYTES"),
    PING(71, READ, "pong", "", LOCAL),
    PONG(72, REPLY, null, ""),
    STATE_SYNC(73, WRITE, "state_sync_ack", "sync_id:U64 operations:OPERATIONS"),
    STATE_SYNC_ACK(74, REPLY, null, "code:CODE sync_id:U64"),
    ERROR_REPLY(100, REPLY, null, "code:I64 index:U64 message:BYTES"),
    DONE_REPLY(101, REPLY, null, "index:U64"),
    VALUE_REPLY(102, REPLY, null, "index:U64 value:OPT_BYTES"),
    NUMBER_REPLY(103, REPLY, null, "index:U64 number:I64 found:BOOL"),
    TRUTH_REPLY(104, REPLY, null, "index:U64 truth:BOOL"),
    PAGE_REPLY(105, REPLY, null, "index:U64 next:OPT_BYTES rows:PAIRS"),
    ITEMS_REPLY(106, REPLY, null, "index:U64 items:ITEMS"),
    HELLO(110, WRITE, "hello_reply",
            "version_min:U8 version_max:U8 features:U64 client_name:BYTES namespace_name:BYTES token:BYTES "
            + "max_staleness_ms:U32 process_id:U64 unreachable_term:U64 program:BYTES host:BYTES pid:U32"),
    HELLO_REPLY(111, REPLY, null,
            "version:U8 features:U64 node_id:U64 cluster_id:BYTES connection_id:U64 server_version:BYTES primary:BOOL "
            + "primary_address:BYTES frame_size_max:U64 refusal:BYTES user:BYTES levels:U8 epoch:U64 site:BYTES "
            + "term:U64"),
    USE_NAMESPACE(112, WRITE, "done_reply", "namespace_name:BYTES"),
    NAMESPACE_LIST(113, READ, "page_reply", "cursor:OPT_BYTES limit:U32"),
    NAMESPACE_PRUNE(114, WRITE, "prune_reply", "cursor:OPT_BYTES"),
    PRUNE_REPLY(115, REPLY, null, "index:U64 number:I64 next:OPT_BYTES"),
    NAMESPACE_REMOVE(116, WRITE, "truth_reply", "name:BYTES"),
    NAMESPACE_USAGE(117, READ, "page_reply", "cursor:OPT_BYTES"),
    USAGE_INFO(118, RECORD, null, "kind:U8 objects:U64 entries:U64 bytes:U64 largest:BYTES largest_bytes:U64"),
    SESSION_OPEN(120, WRITE, "session_reply",
            "timeout_ms:U32 name:BYTES close_grace_ms:U32 withdraw_ms:U32 locks_outlast_grace:BOOL mark_ms:U32"),
    SESSION_REPLY(121, REPLY, null,
            "index:U64 session:U64 secret:BYTES timeout_ms:U32 resumed:BOOL resync:BOOL withdrawn_index:U64"),
    SESSION_RESUME(122, WRITE, "session_reply",
            "session:U64 secret:BYTES last_event_index:U64 close_grace_ms:U32 withdraw_ms:U32 locks_outlast_grace:BOOL "
            + "mark_ms:U32"),
    SESSION_CLOSE(123, WRITE, "done_reply", ""),
    SESSION_LIST(124, READ, "page_reply", "cursor:OPT_BYTES limit:U32"),
    SESSION_GET(125, READ, "value_reply", "session:U64"),
    SESSION_INFO(126, RECORD, null,
            "session:U64 name:BYTES namespace_name:BYTES timeout_ms:U32 legacy:BOOL node_id:BYTES opened_index:U64 "
            + "locks_held:U64 locks_waiting:U64 registrations:U64 watches:U64 connected:BOOL idle_ms:U64 address:BYTES "
            + "user:BYTES program:BYTES host:BYTES pid:U32"),
    SESSION_EXPIRE(127, WRITE, "truth_reply", "session:U64"),
    CONNECTION_LIST(128, READ, "page_reply", "order:U8 cursor:OPT_BYTES limit:U32", LOCAL),
    CONNECTION_INFO(129, RECORD, null,
            "connection_id:U64 address:BYTES user:BYTES namespace_name:BYTES session:U64 client_name:BYTES "
            + "program:BYTES host:BYTES pid:U32 age_ms:U64 requests:U64 received_bytes:U64 sent_bytes:U64 "
            + "requests_per_second:U64 bytes_per_second:U64"),
    MAP_GET(130, READ, "value_reply", "map:BYTES key:BYTES"),
    MAP_CONTAINS(131, READ, "truth_reply", "map:BYTES key:BYTES"),
    MAP_PUT(132, WRITE, "value_reply", "map:BYTES key:BYTES value:BYTES ttl_ms:U64 want_old:BOOL"),
    MAP_PUT_IF_ABSENT(133, WRITE, "value_reply", "map:BYTES key:BYTES value:BYTES ttl_ms:U64"),
    MAP_REMOVE(134, WRITE, "value_reply", "map:BYTES key:BYTES want_old:BOOL"),
    MAP_REMOVE_IF(135, WRITE, "truth_reply", "map:BYTES key:BYTES expected:BYTES"),
    MAP_REPLACE(136, WRITE, "value_reply", "map:BYTES key:BYTES value:BYTES ttl_ms:U64"),
    MAP_REPLACE_IF(137, WRITE, "truth_reply", "map:BYTES key:BYTES expected:BYTES value:BYTES ttl_ms:U64"),
    MAP_SIZE(138, READ, "number_reply", "map:BYTES"),
    MAP_CLEAR(139, WRITE, "number_reply", "map:BYTES"),
    MAP_SCAN(140, READ, "page_reply", "map:BYTES what:U8 cursor:OPT_BYTES limit_rows:U32 limit_bytes:U32 prefix:BYTES"),
    MAP_DESTROY(141, WRITE, "truth_reply", "map:BYTES"),
    MAP_LIST(142, READ, "page_reply", "cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    MAP_CREATE(143, WRITE, "truth_reply", "map:BYTES"),
    MAP_TOUCH(144, WRITE, "truth_reply", "map:BYTES key:BYTES ttl_ms:U64"),
    SET_ADD(150, WRITE, "truth_reply", "set:BYTES value:BYTES"),
    SET_REMOVE(151, WRITE, "truth_reply", "set:BYTES value:BYTES"),
    SET_CONTAINS(152, READ, "truth_reply", "set:BYTES value:BYTES"),
    SET_SIZE(153, READ, "number_reply", "set:BYTES"),
    SET_CLEAR(154, WRITE, "number_reply", "set:BYTES"),
    SET_SCAN(155, READ, "page_reply", "set:BYTES cursor:OPT_BYTES limit_rows:U32 limit_bytes:U32 prefix:BYTES"),
    SET_DESTROY(156, WRITE, "truth_reply", "set:BYTES"),
    SET_LIST(157, READ, "page_reply", "cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    SET_CREATE(158, WRITE, "truth_reply", "set:BYTES"),
    MULTIMAP_PUT(160, WRITE, "truth_reply", "multimap:BYTES key:BYTES value:BYTES"),
    MULTIMAP_REMOVE(161, WRITE, "truth_reply", "multimap:BYTES key:BYTES value:BYTES"),
    MULTIMAP_REMOVE_KEY(162, WRITE, "number_reply", "multimap:BYTES key:BYTES"),
    MULTIMAP_GET(163, READ, "page_reply", "multimap:BYTES key:BYTES cursor:OPT_BYTES limit_rows:U32 limit_bytes:U32"),
    MULTIMAP_CONTAINS_KEY(164, READ, "truth_reply", "multimap:BYTES key:BYTES"),
    MULTIMAP_CONTAINS_VALUE(165, READ, "truth_reply", "multimap:BYTES value:BYTES"),
    MULTIMAP_CONTAINS_ENTRY(166, READ, "truth_reply", "multimap:BYTES key:BYTES value:BYTES"),
    MULTIMAP_SIZE(167, READ, "number_reply", "multimap:BYTES"),
    MULTIMAP_KEY_SIZE(168, READ, "number_reply", "multimap:BYTES key:BYTES"),
    MULTIMAP_SCAN(169, READ, "page_reply",
            "multimap:BYTES what:U8 cursor:OPT_BYTES limit_rows:U32 limit_bytes:U32 prefix:BYTES"),
    MULTIMAP_CLEAR(170, WRITE, "number_reply", "multimap:BYTES"),
    MULTIMAP_DESTROY(171, WRITE, "truth_reply", "multimap:BYTES"),
    MULTIMAP_LIST(172, READ, "page_reply", "cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    MULTIMAP_CREATE(173, WRITE, "truth_reply", "multimap:BYTES"),
    COUNTER_GET(180, READ, "number_reply", "counter:BYTES"),
    COUNTER_ADD(181, WRITE, "number_reply", "counter:BYTES delta:I64 want_old:BOOL"),
    COUNTER_COMPARE_AND_SET(182, WRITE, "truth_reply", "counter:BYTES expected:I64 value:I64"),
    COUNTER_LIST(183, READ, "page_reply", "cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    COUNTER_DESTROY(184, WRITE, "truth_reply", "counter:BYTES"),
    FENCED_WRITE(188, WRITE, "fenced_reply", "lock:BYTES token:U64 write:MESSAGES"),
    FENCED_REPLY(189, REPLY, null, "index:U64 truth:BOOL number:I64 value:OPT_BYTES"),
    LOCK_ACQUIRE(190, WRITE, "lock_reply", "lock:BYTES wait_ms:I64"),
    LOCK_REPLY(191, REPLY, null, "index:U64 acquired:BOOL token:U64 queue_position:U64"),
    LOCK_CANCEL(192, WRITE, "truth_reply", "lock:BYTES acquire_sequence:U64"),
    LOCK_RELEASE(193, WRITE, "truth_reply", "lock:BYTES token:U64"),
    LOCK_GET(194, READ, "value_reply", "lock:BYTES"),
    LOCK_LIST(195, READ, "page_reply", "cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    LOCK_INFO(196, RECORD, null,
            "name:BYTES held:BOOL session:U64 owner:BYTES token:U64 since_ms:U64 waiting:U64 waiters:ITEMS "
            + "program:BYTES host:BYTES pid:U32 namespace_name:BYTES"),
    LOCK_WAITER(197, RECORD, null, "session:U64 owner:BYTES since_ms:U64 wait_ms:I64 program:BYTES host:BYTES pid:U32"),
    LOCK_DESTROY(198, WRITE, "truth_reply", "lock:BYTES"),
    LOCK_SEARCH(199, READ, "page_reply", "what:U8 holder:U64 cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    REGISTRATION_ADD(200, WRITE, "done_reply", "address:BYTES node_id:BYTES seq:U64 data:BYTES"),
    REGISTRATION_REMOVE(201, WRITE, "truth_reply", "address:BYTES node_id:BYTES seq:U64"),
    REGISTRATION_GET(202, READ, "page_reply", "address:BYTES"),
    REGISTRATION_RESYNC(203, WRITE, "done_reply", "registrations:MESSAGES"),
    REGISTRATION_LIST(204, READ, "page_reply", "cursor:OPT_BYTES limit:U32 prefix:BYTES"),
    REGISTRATION_INFO(205, RECORD, null, "seq:U64 data:BYTES"),
    NODE_JOIN(210, WRITE, "members_reply", "node_id:BYTES info:BYTES clear_map_if_first:OPT_BYTES"),
    MEMBERS_REPLY(211, REPLY, null, "index:U64 epoch:U64 nodes:ITEMS"),
    NODE_SET_INFO(212, WRITE, "done_reply", "info:BYTES"),
    NODE_GET(213, READ, "value_reply", "node_id:BYTES"),
    NODE_LIST(214, READ, "page_reply", ""),
    NODE_LEAVE(215, WRITE, "truth_reply", ""),
    NODE_START(216, WRITE, "members_reply", "node_id:BYTES info:BYTES clear_map_if_first:OPT_BYTES ephemeral:ITEMS"),
    WATCH_ADD(220, WRITE, "number_reply", "kind:U8 name:BYTES key:OPT_BYTES"),
    WATCH_REMOVE(221, WRITE, "truth_reply", "watch:U64"),
    WATCH_CHANGES(222, WRITE, "number_reply", "map:BYTES key:OPT_BYTES want_old:BOOL"),
    EVENT_CLOSING(228, EVENT, null, ""),
    FRAGMENT(229, EVENT, null, ""),
    EVENT_DATA(230, EVENT, null,
            "index:U64 ordinal:U32 watch:U64 kind:U8 type:U8 name:BYTES key:OPT_BYTES value:OPT_BYTES number:I64 "
            + "token:U64"),
    EVENT_MEMBERS(231, EVENT, null,
            "index:U64 ordinal:U32 watch:U64 type:U8 epoch:U64 node_id:BYTES info:BYTES view:ITEMS"),
    EVENT_REGISTRATIONS(232, EVENT, null, "index:U64 ordinal:U32 watch:U64 address:BYTES registrations:PAIRS"),
    EVENT_LOCK(233, EVENT, null, "index:U64 ordinal:U32 acquire_sequence:U64 type:U8 lock:BYTES token:U64"),
    EVENT_SESSION(234, EVENT, null, "index:U64 ordinal:U32 session:U64 type:U8"),
    EVENT_RESYNC(235, EVENT, null, "index:U64"),
    EVENT_MEMBERS_DELTA(236, EVENT, null, "index:U64 ordinal:U32 watch:U64 type:U8 epoch:U64 node_id:BYTES info:BYTES"),
    EVENT_REGISTRATIONS_DELTA(237, EVENT, null,
            "index:U64 ordinal:U32 watch:U64 address:BYTES removed:PAIRS added:PAIRS"),
    EVENT_CHANGE(238, EVENT, null,
            "index:U64 ordinal:U32 watch:U64 type:U8 name:BYTES key:OPT_BYTES value:OPT_BYTES existed:BOOL "
            + "old_value:OPT_BYTES"),
    EVENT_RENEWAL(239, EVENT, null, "session:U64 received_bytes:U64 received_ms:U64 contact_ms:U64 paused:BOOL"),
    TRANSACTION(240, WRITE, "transaction_reply", "compares:MESSAGES then_operations:MESSAGES else_operations:MESSAGES"),
    TRANSACTION_REPLY(241, REPLY, null, "index:U64 succeeded:BOOL replies:MESSAGES"),
    COMPARE(242, RECORD, null, "target:U16 operator:U8 name:BYTES key:BYTES expected:BYTES number:I64"),
    STATUS(250, READ, "value_reply", "", LOCAL),
    DUMP(251, READ, "page_reply", "cursor:OPT_BYTES limit:U32"),
    SNAPSHOT_BEGIN(260, READ, "value_reply", "compression:U8 stream:BOOL"),
    SNAPSHOT_INFO(261, RECORD, null,
            "id:U64 ready:BOOL step:U8 done:U64 total:U64 index:U64 term:U64 file_bytes:U64 sha256:BYTES"),
    SNAPSHOT_GET(262, READ, "value_reply", "id:U64", LOCAL),
    SNAPSHOT_READ(263, READ, "value_reply", "id:U64 offset:U64 size:U32", LOCAL),
    SNAPSHOT_END(264, READ, "truth_reply", "id:U64", LOCAL),
    MEMBER_LIST(270, READ, "page_reply", "", LOCAL),
    MEMBER_INFO(271, RECORD, null,
            "id:U64 role:U8 address:BYTES match_index:U64 silent_ms:OPT_U64 site:BYTES lag_ms:OPT_U64"),
    MEMBER_ADD(272, WRITE, "number_reply", "id:U64 address:BYTES", MEMBERSHIP),
    MEMBER_PROMOTE(273, WRITE, "done_reply", "id:U64", MEMBERSHIP),
    MEMBER_REMOVE(274, WRITE, "done_reply", "id:U64", MEMBERSHIP),
    MEMBER_TRANSFER(275, WRITE, "done_reply", "id:U64", MEMBERSHIP),
    CHECKPOINT(276, WRITE, "done_reply", "", REPEATABLE),
    SITE_SWITCHOVER(277, WRITE, "number_reply", "site:BYTES", REPEATABLE, MEMBERSHIP),
    SITE_FAILOVER(278, WRITE, "value_reply", "site:BYTES flags:U32", MEMBERSHIP),
    FAILOVER_INFO(279, RECORD, null,
            "epoch:U64 site:BYTES index:U64 term:U64 unix_ms:U64 lag_ms:OPT_U64 silent_ms:OPT_U64 voters:U32 "
            + "removed:U32"),
    USER_LIST(280, READ, "page_reply", "cursor:OPT_BYTES limit:U32"),
    USER_INFO(281, RECORD, null, "changed_index:U64 grants:ITEMS tokens:U32 certificates:ITEMS"),
    USER_GRANT(282, RECORD, null, "level:U8 namespace_name:BYTES prefix:BYTES"),
    USER_SET(283, WRITE, "truth_reply",
            "name:BYTES flags:U32 grants:ITEMS tokens:ITEMS certificates:ITEMS if_index:U64"),
    USER_REMOVE(284, WRITE, "truth_reply", "name:BYTES"),
    LIMIT_SET(285, WRITE, "number_reply", "resource:U8 name:BYTES limit:U64"),
    LIMIT_LIST(286, READ, "page_reply", "cursor:OPT_BYTES limit:U32"),
    LIMIT_INFO(287, RECORD, null, "resource:U8 limit:U64 used:U64"),
    MEMBER_DEMOTE(290, WRITE, "done_reply", "id:U64", MEMBERSHIP),
    PEER_HELLO(300, WRITE, "peer_challenge",
            "version_min:U8 version_max:U8 cluster_id:BYTES node_id:U64 target_id:U64 incarnation:U64 life:U64 "
            + "last_index:U64 address:BYTES nonce:BYTES"),
    PEER_CHALLENGE(301, REPLY, null,
            "version:U8 cluster_id:BYTES node_id:U64 incarnation:U64 life:U64 nonce:BYTES proof:BYTES"),
    PEER_PROOF(302, WRITE, "peer_welcome",
            "proof:BYTES founders:BYTES site:BYTES expect:U32 knows_other_directory:BOOL"),
    PEER_WELCOME(303, REPLY, null, ""),
    PEER_DISCOVER(304, WRITE, "peer_discover_reply",
            "nonce:BYTES incarnation:U64 node_id:U64 cluster_id:BYTES address:BYTES proof:BYTES"),
    PEER_DISCOVER_REPLY(305, REPLY, null,
            "incarnation:U64 life:U64 node_id:U64 expect:U32 attempt:U64 founders:BYTES address:BYTES cluster_id:BYTES "
            + "is_primary:BOOL primary:BYTES admitted_id:U64 reason:BYTES proof:BYTES site:BYTES choice:U64"),
    PEER_APPEND(310, EVENT, null, "term:U64 prev_index:U64 prev_term:U64 commit_index:U64 count:U32 entries:BYTES"),
    PEER_APPEND_RESULT(311, EVENT, null, "term:U64 rejected:U64 last_index:U64"),
    PEER_VOTE(312, EVENT, null, "term:U64 last_index:U64 last_term:U64 disrupt_leader:BOOL pre_vote:BOOL"),
    PEER_VOTE_RESULT(313, EVENT, null, "term:U64 granted:BOOL pre_vote:BOOL"),
    PEER_TIMEOUT_NOW(314, EVENT, null, "term:U64 last_index:U64 last_term:U64"),
    PEER_PROBE(315, EVENT, null, "round:U64 term:U64"),
    PEER_PROBE_RESULT(316, EVENT, null, "round:U64 term:U64"),
    PEER_DIGEST(317, EVENT, null, "index:U64 digest:U64"),
    PEER_MEMBERS(318, EVENT, null, "members:PAIRS cluster_id:BYTES"),
    PEER_LACK(319, EVENT, null, "code:I64"),
    PEER_IMAGE(320, EVENT, null,
            "term:U64 image:U64 file_bytes:U64 index:U64 index_term:U64 configuration_index:U64 configuration:BYTES "
            + "state_bytes:U64"),
    PEER_IMAGE_WANT(321, EVENT, null, "index:U64 stream:BOOL image:U64 offset:U64"),
    PEER_IMAGE_READ(322, EVENT, null, "image:U64 offset:U64 size:U32 stored:U64"),
    PEER_IMAGE_BYTES(323, EVENT, null, "image:U64 offset:U64 code:I64 bytes:BYTES"),
    PEER_DISK_FULL(330, EVENT, null, "free_bytes:U64"),
    PEER_LAG(331, EVENT, null, "term:U64 nonce:U64 asked_ms:U64 confirmed_ms:OPT_U64 round_trip_ms:U32"),
    PEER_LAG_RESULT(332, EVENT, null,
            "term:U64 nonce:U64 asked_ms:U64 received_ms:U64 held_ms:U32 commit_index:U64 retain_index:U64"),
    PEER_SURVEY(333, EVENT, null, "attempt:U64 promise_term:U64 dry_run:BOOL"),
    PEER_SURVEY_RESULT(334, EVENT, null,
            "attempt:U64 term:U64 coordinator:U64 last_index:U64 last_term:U64 lag_ms:OPT_U64 silent_ms:OPT_U64 "
            + "site_members:U32 flags:U32"),
    PEER_FAILOVER(335, EVENT, null, "term:U64 unix_ms:U64 lag_ms:OPT_U64 silent_ms:OPT_U64 voters:BYTES"),
    PEER_FENCE(336, EVENT, null, "epoch:U64 site:BYTES index:U64 term:U64 removed:BYTES"),
    PEER_LOG_WANT(337, EVENT, null, "prev_index:U64"),
    PEER_LOG(338, EVENT, null, "term:U64 prev_index:U64 prev_term:U64 commit_index:U64 count:U32 entries:BYTES"),
    PEER_REPORT(339, EVENT, null,
            "term:U64 impairment:U8 resigned_for:U8 log_ms:U32 apply_ms:U32 commit_ms:U32 stranded:U32 "
            + "headroom_bytes:U64 padding:BYTES"),
    PEER_APPEND_LZ4(340, EVENT, null, "raw_size:U32 block:BYTES");
    // end kinds

    /** The first extensible kind. Lower numbers belong to the original protocol, whose fields never change. */
    public static final int EXTENSION_FIRST = 100;

    private static final Kind[] BY_NUMBER = byNumber();

    /** The kind's number in the frame's header. */
    public final int number;
    public final Role role;
    private final String replyName;
    private Kind reply;
    final Field[] fields;
    private final List<Trait> traits;

    Kind(int number, Role role, String replyName, String fields, Trait... traits) {
        this.number = number;
        this.role = role;
        this.replyName = replyName;
        this.fields = Field.parse(fields);
        this.traits = Arrays.asList(traits);
    }

    /** Returns the kind with this number, or {@code null} if there is none. */
    public static Kind of(int number) {
        return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : null;
    }

    private static Kind[] byNumber() {
        Kind[] kinds = new Kind[values()[values().length - 1].number + 1];
        for (Kind kind : values()) {
            kinds[kind.number] = kind;
            kind.reply = kind.replyName == null ? null : valueOf(kind.replyName.toUpperCase(Locale.ROOT));
        }
        return kinds;
    }

    /** Returns the kind of the usual reply, or {@code null} if there is none. */
    public Kind reply() {
        return reply;
    }

    /** Returns whether this is a request that is safe to repeat, as any read is. */
    public boolean isRepeatable() {
        return role == READ || has(REPEATABLE);
    }

    /** Returns whether this is a request with the given trait. */
    public boolean has(Trait trait) {
        return traits.contains(trait);
    }

    boolean isExtension() {
        return number >= EXTENSION_FIRST;
    }

    int indexOf(String field) {
        return Field.indexOf(fields, field, this);
    }
}
