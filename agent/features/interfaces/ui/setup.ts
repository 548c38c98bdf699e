/** A new card serves the set-up page until it has a mesh (docs/internals/ui.md#set-up). */
import { createServer } from 'node:http';
import type { Server } from 'node:net';
import { HTTP_PORT } from '#agent/features/deploy/ingress/public/publication.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { endSetupOffer } from '#agent/platform/host/setup-offer.ts';
import { HTTP_LIMITS } from '#agent/platform/http/limits.ts';
import { guarded } from '#agent/platform/http/server.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { SECOND } from '#core/time/time.ts';
import { UI_LIMITS } from './limits.ts';
import { setupApplication } from './setup-application.ts';
import { Claims } from './setup-claim.ts';
import { pairFirstAdmin } from './setup-first-admin.ts';
import { openNeighbours, SETUP_HOST } from './setup-neighbours.ts';

export async function setUp(platform: Platform, codeDigest: string): Promise<void> {
  if (platform.node.ownStatus().mesh === null) await serveUntilMember(platform, codeDigest);
  await pairFirstAdmin(platform);
  // A card that leaves its mesh keeps data, so it does not offer itself again.
  endSetupOffer(platform.stateDirectory);
}

async function serveUntilMember(platform: Platform, codeDigest: string): Promise<void> {
  const { node, machine, health, log, signal } = platform;
  const neighbours = await openNeighbours(platform);
  const claims = new Claims(platform, neighbours, codeDigest);
  const serve = guarded({
    handler: await setupApplication(platform, claims, neighbours),
    authenticate: 'handler',
    bodyBytesMax: UI_LIMITS.bodyBytesMax,
    listen: { host: '::', port: HTTP_PORT, tls: 'off', allowedHosts: [SETUP_HOST] },
    onError: (message) => log('warning', `the set-up page: ${message}`),
  });
  const http = createServer((request, response) => serve(request, response, false)).setTimeout(HTTP_LIMITS.idleMsMax);
  const listener = (await machine.use(listenersPort).open({ protocol: 'tcp', port: HTTP_PORT })) as Server;
  listener.maxConnections = HTTP_LIMITS.connectionsMax;
  listener.on('connection', (socket) => http.emit('connection', socket)).on('error', () => undefined);
  const answering = health.loop(`answering for ${SETUP_HOST}`);
  try {
    while (node.ownStatus().mesh === null || claims.isBusy) {
      await answering.run(() => neighbours.answerForSetup(node.ownStatus().state !== 'lobby'));
      await systemClock.sleep(SECOND, { signal });
    }
  } finally {
    listener.close();
    answering.succeeded();
    await neighbours.close();
  }
}
