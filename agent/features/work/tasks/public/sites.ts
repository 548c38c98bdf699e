/** A federated mesh as a place for tasks: its name, and the limits among its approved rights. Pure. */
import { MINUTE } from '#core/time/time.ts';
import type { SiteView } from '#mesh/driver/federation.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { TASK_LIMITS as LIMITS } from './limits.ts';

/** The mesh may receive tasks that no node of this one can run. */
export const OFFLOAD = 'offload';
/** Typed as `tasks=4`, and stored among the rights as `tasks-4`, which every release accepts in the log. */
export const SITE_LIMIT = /^(tasks|minutes|megabytes)[=-]([1-9]\d{0,5})$/;

export interface SiteLimits {
  readonly tasks: number;
  readonly timeoutMs: number;
  /** Null uses each node's default. */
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

/** The federated mesh with this name, fingerprint or identity. A member of the same name comes first. */
export function siteNamed(mesh: Mesh, typed: string): SiteView | undefined {
  const isTyped = (text: string): boolean => text.toLowerCase() === typed.toLowerCase();
  const site = mesh.federation.sites().find(({ aid, name, fingerprint }) => [aid, name, fingerprint].some(isTyped));
  return site === undefined || mesh.status().nodes.some(({ name }) => isTyped(name)) ? undefined : site;
}
