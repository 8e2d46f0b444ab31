# Definitions and utilities for all layers: errors, checks, limits, bytes, time and checksums.
vxc_layer(base
    SOURCES budget.c bytes.c catalogue.c check.c crc.c error.c memory.c operation.c process.c site.c version.c
        log/async_output.c log/json.c log/logger.c log/recent_log.c log/stderr.c
        stats/histogram.c stats/peak.c
        system/account.c system/clock.c system/descriptor.c system/file_locks.c system/fork.c system/lookup.c
        system/memory_limit.c system/memory_usage.c system/path.c system/socket_error.c system/thread.c
        text/base64.c text/decimal.c text/duration.c text/edit_distance.c text/endpoint.c text/json_string.c
        text/json_view.c text/settings.c text/size.c text/unicode.c
        timing/backoff.c timing/debounced_condition.c timing/duty_cycle.c
    LINK PkgConfig::DEFLATE Threads::Threads)
