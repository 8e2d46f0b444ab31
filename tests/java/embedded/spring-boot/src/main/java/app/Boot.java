package app;

import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Runs {@link App} under Spring Boot. */
@SpringBootApplication
public class Boot implements CommandLineRunner {
    public static void main(String[] arguments) {
        SpringApplication.run(Boot.class, arguments);
    }

    @Override
    public void run(String... arguments) throws InterruptedException {
        App.main(arguments);
    }
}
