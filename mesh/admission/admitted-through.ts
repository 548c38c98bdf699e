/** Finds the invitations and admissions that originate from one member. */
import type { Millis } from '#core/time/time.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { Member, Registry } from './registry.ts';

export interface AdmittedThrough {
  /** The ids of the invitations that were requested on the node. */
  readonly invitations: readonly string[];
  /** The current members that used one of these invitations, or were approved on the node. */
  readonly members: readonly { readonly aid: string; readonly name: string; readonly invitation: string | undefined }[];
}

export function admittedThrough(registry: Registry, node: string, since: Millis): AdmittedThrough {
  const tokens = [...registry.tokens.all].filter(({ by, madeAt }) => aidText(by) === node && madeAt >= since);
  const invited = new Map(tokens.flatMap(({ text, usedBy }) => usedBy.map((aid) => [aidText(aid), text] as const)));
  const isApproved = ({ way, admittedAt }: Member): boolean =>
    way.kind === 'approval' && aidText(way.by) === node && admittedAt >= since;
  const members = [...registry.members.values()].filter((member) => invited.has(member.text) || isApproved(member));
  return {
    invitations: tokens.map(({ text }) => text),
    members: members.map(({ text, name }) => ({ aid: text, name, invitation: invited.get(text) })),
  };
}
