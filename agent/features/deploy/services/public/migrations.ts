/**
 * The definitions that earlier releases stored. A definition's version is a hash that approvals name, so none is
 * rewritten.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

/** Wraps a definition with `mode` in a list. That hid it from release 0.3, and approved writes contain the list. */
export function wrapSpec(spec: ServiceSpec | null): ServiceSpec | ServiceSpec[] | null {
  return spec?.mode === undefined ? spec : [spec];
}

export function unwrapSpec(stored: unknown): unknown {
  return [stored].flat()[0];
}

type Ulimits = Pick<ContainerSpec, 'ulimits' | 'hasGrantedUlimits'>;

/**
 * Whether a container's ulimits are still those of release 0.2, which asked for no approval. Its definition keeps its
 * version until they change.
 */
export function keepsUnapprovedUlimits(stored: Ulimits | undefined, wanted: Ulimits): boolean {
  return stored?.hasGrantedUlimits === undefined && isDeepStrictEqual(stored?.ulimits, wanted.ulimits);
}
