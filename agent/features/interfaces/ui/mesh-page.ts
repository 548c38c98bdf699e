/** The page as a node serves it to paired browsers. The proxy has already terminated TLS and checked the host name. */
import { SESSION_HEADER } from '#agent/api/protocol.ts';
import { isPrivateAddress } from '#agent/features/deploy/ingress/public/page-hosts.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { RawHandler } from '#agent/platform/http/server.ts';
import { createApplication } from './application.ts';
import { deviceLogins } from './device-logins.ts';
import type { Devices } from './devices.ts';
import type { FirstPairing } from './first-pairing.ts';

const PREFLIGHT = {
  'access-control-allow-headers': `authorization, content-type, ${SESSION_HEADER}`,
  'access-control-max-age': '600',
};

export async function meshPage(platform: Platform, devices: Devices, firstPairing: FirstPairing): Promise<RawHandler> {
  const ingress = await platform.use('ingress');
  const application = await createApplication(
    platform.features,
    deviceLogins(platform, devices, firstPairing, ingress),
  );
  // An open page may have come from the address of a node that has been removed since.
  const mayBePage = (origin: string): boolean => {
    const host = /^https:\/\/(.*)/.exec(origin)?.[1] ?? '';
    return isPrivateAddress(host) || ingress.pageHosts().includes(host);
  };
  return (request, response) => {
    const { origin, host } = request.headers;
    if (origin === undefined || origin === `https://${host}`) return application(request, response);
    if (!mayBePage(origin)) {
      response
        .writeHead(403, { 'content-type': 'text/plain' })
        .end('requests from pages of another origin are refused\n');
      return undefined;
    }
    response.setHeader('access-control-allow-origin', origin);
    if (request.method !== 'OPTIONS') return application(request, response);
    response.writeHead(204, PREFLIGHT).end();
    return undefined;
  };
}
