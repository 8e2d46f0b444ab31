# Things that know nothing of the product: errors, checks, bytes, time, checksums.
vxc_layer(base
    SOURCES backoff.c base64.c budget.c bytes.c catalogue.c check.c clock.c crc.c decimal.c descriptor.c duration.c
        duty_cycle.c edit_distance.c endpoint.c episode.c error.c fork.c histogram.c json_string.c json_view.c
        log_json.c log_stderr.c logger.c lookup.c machine.c memory.c memory_limit.c operation.c path.c peak.c process.c
        recent.c say.c settings.c site.c size.c socket_error.c thread.c unicode.c version.c
    LINK PkgConfig::DEFLATE Threads::Threads)
