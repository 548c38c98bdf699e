/** The secrets that a node can decrypt: which are lost when it leaves, and which the owner must change. */
import type { Platform } from '#agent/platform/feature.ts';
import { isPermanent } from '#agent/platform/health/consequence.ts';
import { dependantItems, type Item } from '#agent/platform/inventory/item.ts';
import type { Outlook } from '#agent/platform/inventory/outlook.ts';
import type { Secrets } from './contract.ts';
import { howToReplace, appOfSecret } from './public/app-secrets.ts';
import { leftoverSecrets } from './remote-readers.ts';
import { secretTitle } from '#mesh/approvals/secret-titles.ts';

export async function secretInventory(
  platform: Platform,
  { readers, readableBy }: Pick<Secrets, 'readableBy' | 'readers'>,
  outlook: Outlook,
): Promise<readonly Item[]> {
  const { node: leaving = '', becomesRemote = false } = outlook.holder ?? {};
  const exposed = becomesRemote
    ? await leftoverSecrets(platform, { readableBy }, platform.members.find(leaving))
    : readableBy(leaving);
  // The versions of an app's passwords share a title, and are listed once.
  const byTitle = new Map(exposed.map((name) => [secretTitle(name), name]));
  const toChange = dependantItems(outlook, () =>
    Array.from(byTitle, ([title, name]) => ({
      what: `${title}, which the node can decrypt`,
      ends: false,
      next: `change it where it is used, then ${howToReplace(name)}`,
    })),
  );
  const hasNoReader = (name: string): boolean => readers(name).every((aid) => outlook.members.get(aid) === undefined);
  const lost = outlook.outages
    .filter(({ change }) => isPermanent(change))
    .flatMap(({ node }) =>
      readableBy(node.aid)
        .filter(hasNoReader)
        .map((name): Item => ({
          kind: 'secret',
          name: appOfSecret(name) ?? name,
          impact: 'loses',
          text: `only ${node.name} can decrypt ${secretTitle(name)}`,
          next: `If you still need that, ${howToReplace(name)}.`,
        })),
    );
  return [...lost, ...toChange];
}
