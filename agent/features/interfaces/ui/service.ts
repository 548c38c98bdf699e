/** Serves the page from the agent. The page's own code is loaded when a browser first asks for it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { RawHandler } from '#agent/platform/http/server.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Devices } from './devices.ts';
import { errors } from './errors.ts';
import { type PageRecord, pageRecord } from './records.ts';

const KEY = 'page';

export function start(platform: Platform): Service<'ui'> {
  const records = platform.store.at('approved/', pageRecord);
  const devices = new Devices(platform);
  const current = (): PageRecord | undefined => records.local.get(KEY)?.value;
  const hasDevices = (): boolean => devices.list().some(({ isSignedOut }) => !isSignedOut);
  const handle = lazyHandler(platform, devices);
  let isPublished = false;
  const publish = (): void =>
    platform.health.loop('serving the web page').runUntilDone(async () => {
      if (current() === undefined && !isPublished) return;
      isPublished = true;
      const ingress = await platform.use('ingress');
      const page = current();
      ingress.setPage(page && { name: page.name, ...(page.isOn && { handle }) });
    });
  const unsubscribe = records.onChange(KEY, publish);
  publish();

  const change = async (value: PageRecord | undefined, reason: string): Promise<string> => {
    const write =
      value === undefined ? ({ kind: 'delete', key: KEY } as const) : ({ kind: 'put', key: KEY, value } as const);
    return (await records.requestApproval({ writes: [write] }, reason)).request;
  };
  return {
    api: {
      'ui.status': () => {
        const page = current();
        return { url: page?.isOn === true ? `https://${page.name}.local` : null, devices: devices.list() };
      },
      'ui.enable': async ({ name: chosen, dryRun }) => {
        const before = (await records.get(KEY))?.value;
        const name = chosen ?? before?.name ?? hostNameOf(platform.node.ownStatus().mesh?.name ?? '');
        const isNewName = name !== before?.name;
        if (before !== undefined && isNewName && hasDevices())
          throw new Fault(errors['RN-UI-004'], `devices are paired with ${before.name}.local`, {
            next: 'List them with `robonet ui devices`, and revoke each with `robonet operator revoke NAME`.',
          });
        if (isNewName) await checkName(platform, name);
        if (dryRun || (!isNewName && before.isOn)) return { name, request: null };
        return { name, request: await change({ name, isOn: true }, `serve the web page at ${name}.local`) };
      },
      'ui.disable': async ({ dryRun }) => {
        const before = (await records.get(KEY))?.value;
        if (dryRun || before === undefined) return { request: null };
        return {
          request: await change(hasDevices() ? { ...before, isOn: false } : undefined, 'turn the web page off'),
        };
      },
      'ui.open-pairing': ({ id }) => devices.openPairing(id).then(() => null),
      'ui.await-pairing': ({ id }, { signal }) => devices.awaitOffer(id, signal),
      'ui.add-device': async ({ key, role }) => ({ request: await devices.add(key, role) }),
    },
    stop: unsubscribe,
  };
}

function hostNameOf(mesh: string): string {
  return (
    mesh
      .toLowerCase()
      .replace(/[^a-z\d]+/g, '-')
      .slice(0, 50)
      .replace(/^-|-$/g, '') || 'robonet'
  );
}

async function checkName(platform: Platform, name: string): Promise<void> {
  const next = 'Choose another name with `robonet ui enable --name NAME`.';
  if ((await platform.api.call('ingress.list', {})).some((each) => each.name === name))
    throw new Fault(errors['RN-UI-004'], `${name}.local is already published`, { next });
  if (platform.members.list().some((member) => member.name.toLowerCase() === name))
    throw new Fault(errors['RN-UI-004'], `${name}.local is the name of a node`, { next });
}

function lazyHandler(
  platform: Platform,
  devices: Devices,
): (request: IncomingMessage, response: ServerResponse) => void {
  let loading: Promise<RawHandler> | undefined;
  return (request, response) => {
    loading ??= import('./mesh-page.ts').then(({ meshPage }) => meshPage(platform, devices));
    loading
      .then((handler) => handler(request, response))
      .catch((error: unknown) => {
        platform.log('warning', `the web page failed: ${messageOf(error)}`);
        response.destroy();
      });
  };
}
