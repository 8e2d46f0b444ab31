package io.bop.vxc.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.bop.vxc.testing.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Runs the scripts in tests/scenarios/search, which also drive the C client. */
class SearchScenarioTest {
    private static final String DIRECTORY = "tests/scenarios/search";
    private static final int SEEDS = 3; // the expectations must hold for any jitter

    @TestFactory
    List<DynamicTest> scenarios() throws IOException {
        List<DynamicTest> tests = new ArrayList<>();
        try (Stream<Path> files = Files.list(Project.file(DIRECTORY))) {
            files.map(file -> DIRECTORY + "/" + file.getFileName()).filter(name -> name.endsWith(".txt")).sorted()
                    .forEach(name -> parse(name, tests));
        }
        assertFalse(tests.isEmpty());
        return tests;
    }

    private static void parse(String file, List<DynamicTest> tests) {
        List<String> lines = Project.lines(file);
        Map<String, String> current = null; // steps by their location
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).replaceFirst("#.*", "").trim().replaceFirst("^java: *", "");
            if (line.startsWith("scenario ")) {
                Map<String, String> steps = new LinkedHashMap<>();
                tests.add(DynamicTest.dynamicTest(line, () -> run(steps)));
                current = steps;
            } else if (!line.isEmpty() && !line.startsWith("c:")) {
                assertNotNull(current, file + " has a step before its first scenario");
                current.put(file + ":" + (i + 1), line);
            }
        }
    }

    private static void run(Map<String, String> steps) {
        for (int seed = 1; seed <= SEEDS; seed++) {
            SearchDriver driver = new SearchDriver(seed);
            for (Map.Entry<String, String> step : steps.entrySet()) {
                try {
                    driver.step(step.getValue().split(" +"));
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError(
                            step.getKey() + ": " + step.getValue() + ": seed " + seed + ": " + e.getMessage(), e);
                }
            }
        }
    }
}
