/**
 * The {@code vxc} command-line tool as a runnable jar. {@link io.bop.vxc.cli.Main} exits the JVM, so run it as a
 * separate process:
 *
 * <pre>
 * java -jar vxc-cli.jar cert init certs
 * </pre>
 */
package io.bop.vxc.cli;
