package example;

import io.bop.vxc.testing.Documentation;
import org.junit.jupiter.api.Test;

class DocumentationTest {
    @Test
    void theGuideShowsCodeThatRuns() {
        Documentation.verify("docs/developers/testing.md");
    }
}
