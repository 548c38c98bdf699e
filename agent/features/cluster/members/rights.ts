/** What the methods that change the membership touch and lose. */
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Losses, Platform, Touches } from '#agent/platform/feature.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';
import { lossesOfMark } from './remote-devices.ts';
import { lossesWithNode, memberCalled } from './public/node-losses.ts';

export function touchesOf(platform: Platform): Touches<'members'> {
  /**
   * Requires an admin to remove an offline node whose data may exist nowhere else. The voters ask a person before they
   * remove an online node, but remove an offline node by themselves.
   */
  const removal = async (reference: string, context: PolicyContext): Promise<readonly Touch[]> => {
    const member = memberCalled(platform, reference);
    if (member === undefined || member.self || member.liveness === 'up') return [];
    const losses = await lossesWithNode(platform, member.aid, context);
    if (losses.length === 0) return [];
    const reason = describeOnlyCopies(member.name, losses);
    const right = {
      action: `remove ${member.name}, and lose the data that only it has`,
      detail: losses.map(({ id }) => id).join(', '),
    };
    return [{ kind: 'admin', action: 'remove it', reason, losses, right }];
  };
  return {
    forget: ({ node }, context) => removal(node, context),
    close: ({ node }, context) => removal(node, context),
    approve: ({ replaces }, context) => (replaces === undefined ? [] : removal(replaces, context)),
  };
}

export function lossesOf(platform: Platform): Losses<'members'> {
  return {
    forget: ({ node }, context) => lossesWithNode(platform, node, context),
    close: ({ node }, context) => lossesWithNode(platform, node, context),
    approve: ({ replaces }, context) => (replaces === undefined ? [] : lossesWithNode(platform, replaces, context)),
    'members.set-remote': (change, { signal }) => lossesOfMark(platform, change, signal),
    leave: (_, context) => {
      const { state, nodes, self } = platform.node.status();
      return state === 'member' || nodes.length > 1 ? lossesWithNode(platform, self.aid, context) : [];
    },
  };
}
