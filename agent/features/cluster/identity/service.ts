/** The identity feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { nodeNameOf } from '#mesh/admission/names.ts';
import type { RotationOrder } from '#mesh/driver/mesh-node.ts';
import { readIdentityDocument } from '#mesh/hcth/identity-document.ts';
import { parseNextKey } from '#mesh/hcth/next-key.ts';
import type { RotateRequest } from './contract.ts';
import { lossesWithNode } from '#agent/features/cluster/members/public/node-losses.ts';

export async function start(platform: Platform): Promise<Service<'identity'>> {
  const { node, settings, liveSettings, binding, use } = platform;
  const { presence } = await use('discovery');
  return {
    losses: { bar: (ban, { signal }) => lossesWithNode(platform, ban.node, { distrust: true, signal }) },
    api: {
      identity: () => {
        const { self, closed } = node.status();
        const { rotation, nextKey } = node.identity();
        const replaces = closed.filter(({ successor }) => successor?.aid === self.aid);
        const { aid, fingerprint, incarnation } = self;
        return { aid, fingerprint, name: settings.name, binding: binding(), incarnation, rotation, nextKey, replaces };
      },
      rotate: async (request) => {
        const order = rotationOrder(request);
        if (order.document !== null && !order.dryRun && node.ownStatus().mesh === null) {
          // The name must be in effect before the first member is contacted, and only if the recovery is valid.
          await node.rotate({ ...order, dryRun: true });
          liveSettings.setDefaultName(nodeNameOf(order.document.name));
        }
        const done = await node.rotate(order);
        presence.refreshAdvertisement();
        return done;
      },
      'identity-document': ({ node: reference }) => node.identityDocument(reference),
      'export-next-key': () => node.exportNextKey(),
      'forget-next-key': async ({ digest, how, place }) => {
        await node.letNextKeyGo(digest, { how, place, at: systemClock.wall() });
        return {};
      },
      bar: ({ node: reference, reason }) => node.bar(reference, reason),
      unbar: ({ node: reference }) => node.unbar(reference),
      settle: ({ node: reference, copy }) => node.settle(reference, copy),
    },
  };
}

/** Validates the request. A fault names the invalid part. */
function rotationOrder({ nextKey, recovery, document, dryRun }: RotateRequest): RotationOrder {
  const crypto = createNodeCrypto();
  const key = nextKey === null ? null : parseNextKey(crypto, nextKey);
  if (key?.kind === 'bad') throw new Fault(ERROR_CODE.wrongNextKey, `the next key cannot be read: ${key.why}`);
  const identity = document === null ? null : readIdentityDocument(crypto, jsonOf(document));
  if (typeof identity === 'string') throw new Fault(ERROR_CODE.identityDocumentUnusable, identity);
  return { nextKey: key?.key ?? null, recovery, document: identity, dryRun };
}
