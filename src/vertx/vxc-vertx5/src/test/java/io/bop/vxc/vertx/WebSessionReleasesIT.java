package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.WebSessionReleases;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** On Vert.x 5. Maven skips it, because building the releases needs the git history and a C compiler. */
@EnabledIfSystemProperty(named = "test.name", matches = ".*[.]releases",
        disabledReason = "run it with tests/java/run vxc-vertx5 releases")
class WebSessionReleasesIT extends WebSessionReleases {
}
