/** What a change of nodes does to the things that depend on them (docs/internals/dependencies.md). Pure. */
import * as z from 'zod';

/**
 * The changes of a node whose consequences can be listed:
 * - `stop`: the node is off for a while and returns, as in a reboot.
 * - `drain`: it hands over its work, and may then be switched off.
 * - `remove`: it leaves permanently.
 * - `ban`: it leaves permanently, and somebody else may have its disk.
 * - `readdress`: it gets a new IP address.
 */
export const NODE_CHANGES = ['stop', 'drain', 'remove', 'ban', 'readdress'] as const;
export type NodeChange = (typeof NODE_CHANGES)[number];

/** The possible impacts of a node's change, worst first. */
export const IMPACTS = ['loses', 'unknown', 'stops', 'degrades', 'moves', 'starts'] as const;

export const consequenceSchema = z.object({
  kind: z.string().max(64).describe('what depends on the node, such as `volume`, `backup`, `relay` or `vote`'),
  name: z.string().describe('which one of that kind'),
  impact: z
    .enum(IMPACTS)
    .describe(
      '`loses`: gone for good; `unknown`: a feature could not answer; `stops`: until the node returns or you act; `degrades`: works with less protection; `moves`: another node takes over; `starts`: it is new',
    ),
  text: z.string().describe('a whole statement, without a full stop'),
  next: z.string().optional().describe('what you can do about it, as whole sentences'),
  loss: z.string().optional().describe('the id of the same data in `approvals.losses`'),
  facts: z
    .array(z.string())
    .readonly()
    .optional()
    .describe('the facts that become false, by which `status` groups problems'),
});
export type Consequence = Readonly<z.output<typeof consequenceSchema>>;

/** Whether the node never returns. */
export const isPermanent = (change: NodeChange): boolean => change === 'remove' || change === 'ban';

/** Returns a placeholder for consequences that could not be determined, so that a plan does not look harmless. */
export function unknownConsequence(name: string, text: string, next: string): Consequence {
  return { kind: 'unknown', name, impact: 'unknown', text, next };
}

/** Identifies what a consequence is about, in the same way in every plan. */
export const subjectOf = ({ kind, name }: Pick<Consequence, 'kind' | 'name'>): string => `${kind} ${name}`;

/** Keeps the worst consequence of each kind and name, or the first of equal ones. The result is worst first. */
export function mergedConsequences(consequences: readonly Consequence[]): readonly Consequence[] {
  const worstFirst = consequences.toSorted((a, b) => IMPACTS.indexOf(a.impact) - IMPACTS.indexOf(b.impact));
  const alike = Map.groupBy(worstFirst, subjectOf);
  return [...alike.values()].flatMap((group) => group.slice(0, 1));
}
