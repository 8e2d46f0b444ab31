/* cert provision: creates the Helm chart's Secrets from inside Kubernetes, for tools that render
 * the chart without an API server. The plan is a JSON object:
 *
 *     namespace     where the Secrets are
 *     labels        of new Secrets
 *     annotations   that every Secret must have; null removes one
 *     cluster       the Secret with the cluster secret; "" = none
 *     authorities   the Secrets of the CAs; the first signs, and all are trusted
 *     certificates  {SECRET: NAME}, without the nodes'
 *     node          the same for the nodes' certificate; empty if there are no authorities
 *
 * The cluster secret and the CAs are never replaced. A certificate is replaced only if its name or
 * the first CA has changed. Everything is read and checked before the first write, and again
 * after a conflict. A run that is interrupted is completed by the next one.
 *
 * The chart's templates/secrets.yaml does the same when Helm has an API server. Both must produce
 * the same keys and annotations, so that a release can move from one to the other. */
#ifndef VXC_TOOLS_KUBERNETES_PROVISION_H
#define VXC_TOOLS_KUBERNETES_PROVISION_H

struct vxc_cli;

/* Returns the exit status. */
[[nodiscard]] int vxc_provision_run(struct vxc_cli *cli);

#endif
