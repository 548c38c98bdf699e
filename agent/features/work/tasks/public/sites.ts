/** Finds a federated mesh by name, and reads the limits for its tasks from its approved rights. Pure. */
import { MINUTE } from '#core/time/time.ts';
import type { SiteView } from '#mesh/driver/federation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';

/** The right that lets a federated mesh receive tasks which no node of this mesh can run. */
export const OFFLOAD = 'offload';
/**
 * Matches a limit among a federated mesh's rights. It is typed as `tasks=4` and stored as `tasks-4`, a form that every
 * release accepts in the log.
 */
export const SITE_LIMIT = /^(tasks|minutes|megabytes)[=-]([1-9]\d{0,5})$/;

export interface SiteLimits {
  readonly tasks: number;
  readonly timeoutMs: number;
  /** The memory limit of each task; null uses each node's default. */
  readonly memoryBytes: number | null;
}

export function limitsOf(rights: readonly string[]): SiteLimits {
  const values = new Map(
    rights.map((right) => SITE_LIMIT.exec(right)).map((match) => [match?.[1], Number(match?.[2])]),
  );
  const minutes = values.get('minutes');
  const megabytes = values.get('megabytes');
  return {
    tasks: values.get('tasks') ?? LIMITS.siteTasksDefault,
    timeoutMs: minutes === undefined ? LIMITS.siteTimeoutMs : Math.min(minutes * MINUTE, LIMITS.timeoutMsMax),
    memoryBytes: megabytes === undefined ? null : Math.max(megabytes * 2 ** 20, LIMITS.memoryBytesMin),
  };
}

interface Mesh {
  readonly federation: { sites(): readonly SiteView[] };
  status(): { readonly nodes: readonly Pick<NodeView, 'name'>[] };
}

/**
 * Returns the federated mesh with this name, fingerprint or identity. Returns undefined if there is none, or if a
 * member has the same name, because the member takes precedence.
 */
export function siteNamed(mesh: Mesh, typed: string): SiteView | undefined {
  const isTyped = (text: string): boolean => text.toLowerCase() === typed.toLowerCase();
  const site = mesh.federation.sites().find(({ aid, name, fingerprint }) => [aid, name, fingerprint].some(isTyped));
  return site === undefined || mesh.status().nodes.some(({ name }) => isTyped(name)) ? undefined : site;
}
