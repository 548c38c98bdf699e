/** A foreign mesh that answers first, and at the best place: the very address that an invitation names, which a router has given away since. */
import type { Host } from '../lab/host/host.ts';

/** What a board says once it has spoken to that mesh. */
export const FOREIGN_ANSWERED = /PENDING {2}a different mesh responded/;

/** Pull the cable of `inviter` and give its address to `foreigner`. Plugged in again it has `address`, which only multicast tells. */
export async function giveAddressAway(inviter: Host, foreigner: Host, address: string): Promise<void> {
  const card = inviter.card.name;
  const [, former = ''] = /inet (\S+)/.exec(await inviter.check(['ip', '-4', 'addr', 'show', 'dev', card])) ?? [];
  await inviter.unplug();
  await inviter.check(['ip', 'addr', 'del', former, 'dev', card]);
  await inviter.check(['ip', 'addr', 'add', `${address}/24`, 'brd', '+', 'dev', card]);
  await foreigner.check(['ip', 'addr', 'add', former, 'dev', foreigner.card.name]);
}
