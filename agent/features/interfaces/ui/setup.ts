/**
 * A new machine serves the set-up page until it has joined a mesh, or its own mesh has an admin
 * (docs/internals/ui.md#set-up).
 */
import { createServer } from 'node:http';
import type { Server } from 'node:net';
import type { Page } from '#agent/features/deploy/ingress/contract.ts';
import { SETUP_HOST } from '#agent/features/deploy/ingress/public/page-hosts.ts';
import { HTTP_PORT } from '#agent/features/deploy/ingress/public/publication.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { endSetupOffer } from '#agent/platform/host/setup-offer.ts';
import { HTTP_LIMITS } from '#agent/platform/http/limits.ts';
import { guarded } from '#agent/platform/http/server.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { SECOND } from '#core/time/time.ts';
import type { FirstPairing } from './first-pairing.ts';
import { UI_LIMITS } from './limits.ts';
import { hostNameOf } from './records.ts';
import { setupApplication } from './setup-application.ts';
import { Claims } from './setup-claim.ts';
import { pairFirstAdmin } from './setup-first-admin.ts';
import { type Neighbours, openNeighbours } from './setup-neighbours.ts';

type Handler = NonNullable<Page['handleSetup']>;

/**
 * Runs the whole set-up, and resolves when it has ended. `publish` hands the set-up page to the proxy, which holds port
 * 80 once there is a mesh.
 */
export async function setUp(
  platform: Platform,
  codeDigest: string,
  pairing: FirstPairing,
  publish: (handler: Handler | undefined) => void,
): Promise<void> {
  const neighbours = await openNeighbours(platform);
  const claims = new Claims(platform, neighbours, codeDigest, pairing);
  if (platform.node.ownStatus().mesh === null) {
    // The pairing code of a mesh that was never created must not open a mesh that the machine joins.
    pairing.end();
    await serveUntilMember(platform, claims, neighbours);
  }
  if (claims.unfinished !== undefined) publish(await handlerOf(platform, claims, neighbours));
  await pairFirstAdmin(platform, pairing);
  publish(undefined);
  // A node that leaves its mesh keeps data, so it does not offer the set-up page again.
  endSetupOffer(platform.stateDirectory);
}

async function handlerOf(platform: Platform, claims: Claims, neighbours: Neighbours): Promise<Handler> {
  const meshHosts = claims.unfinished === undefined ? [] : [`${hostNameOf(claims.unfinished)}.local`];
  const serve = guarded({
    handler: await setupApplication(platform, claims, neighbours),
    authenticate: 'handler',
    bodyBytesMax: UI_LIMITS.bodyBytesMax,
    listen: { host: '::', port: HTTP_PORT, tls: 'off', allowedHosts: [SETUP_HOST, ...meshHosts] },
    onError: (message) => platform.log('warning', `the set-up page: ${message}`),
  });
  return (request, response) => serve(request, response, false);
}

async function serveUntilMember(platform: Platform, claims: Claims, neighbours: Neighbours): Promise<void> {
  const { node, machine, health, signal } = platform;
  const http = createServer(await handlerOf(platform, claims, neighbours)).setTimeout(HTTP_LIMITS.idleMsMax);
  const listener = (await machine.use(listenersPort).open({ protocol: 'tcp', port: HTTP_PORT })) as Server;
  listener.maxConnections = HTTP_LIMITS.connectionsMax;
  listener.on('connection', (socket) => http.emit('connection', socket)).on('error', () => undefined);
  const isMember = (): boolean => node.ownStatus().mesh !== null && !claims.isBusy;
  // The listener closes at once, because a later form could be submitted while the port passes to the proxy.
  http.on('request', (_request, response) => response.once('close', () => isMember() && listener.close()));
  const answering = health.loop(`answering for ${SETUP_HOST}`);
  try {
    while (!isMember()) {
      await answering.run(() => neighbours.answerForSetup(node.ownStatus().state !== 'lobby'));
      await systemClock.sleep(SECOND, { signal });
    }
  } finally {
    listener.close();
    answering.succeeded();
    await neighbours.close();
  }
}
