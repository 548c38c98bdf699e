/** Serves the page from the agent. The page's own code is loaded when a browser first asks for it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Page } from '#agent/features/deploy/ingress/contract.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { setupOffer } from '#agent/platform/host/setup-offer.ts';
import type { RawHandler } from '#agent/platform/http/server.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Devices } from './devices.ts';
import { errors } from './errors.ts';
import { FirstPairing } from './first-pairing.ts';
import { hostNameOf, type PageRecord, pageRecord, RESERVED_KEYS } from './records.ts';
import { approveForManagers } from './manager-requests.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';

const KEY = 'page';

export function start(platform: Platform): Service<'ui'> {
  const records = platform.store.at('approved/', pageRecord);
  const devices = new Devices(platform);
  const current = (): PageRecord | undefined => records.local.get(KEY)?.value;
  const hasDevices = (): boolean => devices.list().some(({ isSignedOut }) => !isSignedOut);
  const reserved = (): string[] =>
    platform.store.local.list(RESERVED_KEYS).entries.map(({ key }) => key.slice(RESERVED_KEYS.length));
  const firstPairing = new FirstPairing(platform.directory);
  const handle = lazyHandler(platform, devices, firstPairing);
  let handleSetup: Page['handleSetup'];
  let isPublished = false;
  const publish = (): void =>
    platform.health.loop('serving the web page').runUntilDone(async () => {
      if (current() === undefined && !isPublished) return;
      isPublished = true;
      const ingress = await platform.use('ingress');
      const page = current();
      ingress.setPage(page && { name: page.name, ...(page.isOn && { handle, handleSetup }) });
    });
  const approve = (): void =>
    platform.health.loop("approving managers' changes").runUntilDone(() => approveForManagers(platform));
  const subscriptions = [records.onChange(KEY, publish), platform.store.onChange('nodes/', approve)];
  publish();
  approve();
  platform.health.loop('setting up this card', { roundMsMax: Infinity }).runUntilDone(async () => {
    const offer = setupOffer(platform.stateDirectory);
    if (offer === undefined) return;
    const { setUp } = await import('./setup.ts');
    await setUp(platform, offer, firstPairing, (handler) => {
      handleSetup = handler;
      publish();
    });
  });

  const change = async (value: PageRecord | undefined, reason: string): Promise<string> => {
    const write =
      value === undefined ? ({ kind: 'delete', key: KEY } as const) : ({ kind: 'put', key: KEY, value } as const);
    return (await records.requestApproval({ writes: [write] }, reason)).request;
  };
  return {
    inventory: (outlook) =>
      dependantItems(outlook, ({ key }) =>
        devices
          .list()
          .filter(({ pairedBy }) => key !== undefined && pairedBy === key)
          .map(({ name }) => ({
            what: `the pairing of ${name}: revoke it unless you know it`,
            ends: false,
            next: `robonet operator revoke ${name}`,
          })),
      ),
    api: {
      'ui.status': () => {
        const page = current();
        return {
          url: page?.isOn === true ? `https://${page.name}.local` : null,
          devices: devices.list(),
          reserved: reserved(),
        };
      },
      'ui.enable': async ({ name: chosen, dryRun }) => {
        const before = (await records.get(KEY))?.value;
        const name = chosen ?? before?.name ?? hostNameOf(platform.node.ownStatus().mesh?.name ?? '');
        const isNewName = name !== before?.name;
        if (before !== undefined && isNewName && hasDevices())
          throw new Fault(errors.pageNameUnusable, `devices are paired with ${before.name}.local`, {
            next: inTerminal(
              'List them with `robonet ui devices`, and revoke each with `robonet operator revoke NAME`.',
            ),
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
      'ui.add-device': async ({ key, ...record }, { principal }) => ({
        request: await devices.add(key, { ...record, pairedBy: principal.key }),
      }),
      'ui.reserve': async ({ name, isOff }) => {
        const key = RESERVED_KEYS + name;
        const write = isOff ? ({ kind: 'delete', key } as const) : ({ kind: 'put', key, value: true } as const);
        return { request: (await platform.store.requestApproval({ writes: [write] }, '')).request };
      },
      'ui.withdraw': ({ request }, { principal }) =>
        platform.as(principal).rpc.call(platform.node.highRiskRequest(request).by.aid, 'ui.withdraw-here', { request }),
    },
    touches: {
      'ui.withdraw-here': ({ request }) => [
        {
          kind: 'operator',
          name: platform.node.highRiskRequest(request).requester,
          refusal: 'only its requester may withdraw a request',
          next: 'An admin can deny it.',
        },
      ],
    },
    rpc: {
      'ui.withdraw-here': ({ request }) => platform.node.approvals.cancel(request).then(() => null),
    },
    stop: () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    },
  };
}

async function checkName(platform: Platform, name: string): Promise<void> {
  const next = inTerminal('Choose another name with `robonet ui enable --name NAME`.');
  if ((await platform.api.call('ingress.list', {})).some((each) => each.name === name))
    throw new Fault(errors.pageNameUnusable, `${name}.local is already published`, { next });
  if (platform.members.list().some((member) => member.name.toLowerCase() === name))
    throw new Fault(errors.pageNameUnusable, `${name}.local is the name of a node`, { next });
}

function lazyHandler(
  platform: Platform,
  devices: Devices,
  firstPairing: FirstPairing,
): (request: IncomingMessage, response: ServerResponse) => void {
  let loading: Promise<RawHandler> | undefined;
  return (request, response) => {
    loading ??= import('./mesh-page.ts').then(({ meshPage }) => meshPage(platform, devices, firstPairing));
    loading
      .then((handler) => handler(request, response))
      .catch((error: unknown) => {
        platform.log('warning', `the web page failed: ${messageOf(error)}`);
        response.destroy();
      });
  };
}
