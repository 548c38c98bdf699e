/** The page as a node serves it to paired devices. The proxy has ended TLS and checked the host name. */
import type { Platform } from '#agent/platform/feature.ts';
import type { RawHandler } from '#agent/platform/http/server.ts';
import { createApplication } from './application.ts';
import { deviceLogins } from './device-logins.ts';
import type { Devices } from './devices.ts';

export async function meshPage(platform: Platform, devices: Devices): Promise<RawHandler> {
  const application = await createApplication(platform.features, deviceLogins(platform, devices));
  return (request, response) => {
    const { origin, host } = request.headers;
    if (origin === undefined || origin === `https://${host}`) return application(request, response);
    response
      .writeHead(403, { 'content-type': 'text/plain' })
      .end('requests from pages of another origin are refused\n');
    return undefined;
  };
}
