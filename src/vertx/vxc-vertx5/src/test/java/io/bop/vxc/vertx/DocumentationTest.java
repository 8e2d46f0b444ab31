package io.bop.vxc.vertx;

import io.bop.vxc.testing.Documentation;
import org.junit.jupiter.api.Test;

/** What is shown stands in the examples of both generations, which ExamplesIT runs. */
class DocumentationTest {
    @Test
    void theShownCodeIsCompiledAndRun() {
        Documentation.verify("docs/developers/vertx.md");
        Documentation.verify("docs/developers/migration.md");
        Documentation.verify("docs/developers/web-sessions.md");
        Documentation.verify("docs/reference/vertx.md");
    }

    @Test
    void theFirstSnippetOfTheReadmeIsToo() {
        Documentation.verify("README.md");
    }
}
