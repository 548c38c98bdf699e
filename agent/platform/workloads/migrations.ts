/**
 * Containers keep running through an update of the agent, so a node can have some that an earlier release started:
 *
 * - Release 0.2 recorded no version in the plan, ordered its units after each other, and had no firewall chain for
 *   sandboxed commands.
 * - Releases up to 0.3 gave each service a fence process of its own, and wrote no file with a health check's command.
 * - The scripts of releases up to 0.4 have no `on_resolv`.
 */

/** Whether release 0.2 started the service, whose containers can then be replaced only together. */
export function restartsTogether(plan: { readonly version?: string }): boolean {
  return plan.version === undefined;
}
