/** Keeps an app's source from before a member replaced it without a key. A source can change while its version stays. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import { isInSpan, type Span, withPoint } from '#agent/platform/definitions/undo-points.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Deployments, SourceReference } from '../records/records.ts';

/** Returns the app's list of replaced sources as it will be after `by` has stored the source `next`. */
export function replacedSources(
  { platform, records }: Parts,
  name: string,
  next: SourceReference | null | undefined,
  by: Principal,
): NonNullable<Deployments['replaced']> {
  const { replaced = [], sources } = records.deploymentsOf(name);
  const source = sources.find((each) => each === records.sourceOf(name));
  if (source === undefined || source.digest === next?.digest) return replaced;
  if (!platform.authority.isLoneMember(by)) return [];
  const at = Math.round(platform.clock.wall());
  return withPoint(replaced, { node: by.node, at, until: at, source });
}

/**
 * Returns the source that this version had before the changes of the node in `span`. Undefined if somebody else has
 * stored a source since.
 */
export function sourceBefore({ replaced = [] }: Deployments, version: string, span: Span): SourceReference | undefined {
  if (replaced.at(-1)?.node !== span.node) return undefined;
  return replaced.find((point) => isInSpan(point, span) && point.source.version === version)?.source;
}
