/** The onboarding feature inside the running agent. */
import { ColonizeRole } from './colonize/role.ts';
import { CardNote } from './face/card-note.ts';
import { StatusDisplay } from './face/face.ts';
import { Light } from './face/light.ts';
import { questionsAbout, unconfirmedMembers } from './colonize/newcomers.ts';
import type { Stick } from './public/stick.ts';
import { CardWatch } from './reports/card-watch.ts';
import { shareReports } from './reports/reports.ts';
import { SeedJoiner } from './seed/seed-joiner.ts';
import { followed, seedReport } from '#agent/platform/host/seed-report.ts';
import { setupOffer } from '#agent/platform/host/setup-offer.ts';
import { destroyWish, openWish } from './seed/wish.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { type Appearance, faceFacts, pendingProperties } from './appearance.ts';
import type { Releases } from './public/releases.ts';

export async function start(platform: Platform): Promise<Service<'onboarding'>> {
  const { node, settings, stateDirectory, runDirectory, log } = platform;
  const hardware = await platform.use('hardware');
  const discovery = await platform.use('discovery');
  const { presence } = discovery;

  const role = new ColonizeRole(platform);
  hardware.onPoll(() => role.check());

  let stick: Stick | undefined;
  const offersSetup = (): boolean => setupOffer(stateDirectory) !== undefined;
  const newcomer = new SeedJoiner({
    node,
    // Raspberry Pi OS reads the seed only at its first boot.
    report: seedReport(runDirectory) ?? (offersSetup() ? followed() : null),
    offersSetup,
    wish: openWish(stateDirectory),
    destroyWish: () => destroyWish(stateDirectory),
    onChange: () => presence.refreshAdvertisement(),
    log,
  });
  const appearance: Appearance = {
    newcomer,
    hardware: hardware.watch,
    status: () => node.ownStatus(),
    interfaces: () => presence.discovery.verdicts(),
  };
  const face = new StatusDisplay({
    runDirectory,
    facts: () => faceFacts(appearance),
    isAppliance: newcomer.hasSeed,
    light: Light.find(),
    note: new CardNote(log),
    log,
  });
  discovery.onChange(() => face.refresh());
  discovery.describePending(() => pendingProperties(appearance));

  const cards = new CardWatch({
    node,
    pending: () => discovery.pendingBoards([]),
    clockRate: settings.clock_rate,
    log,
  });
  const reports = shareReports(node);
  const releases = Promise.withResolvers<() => Promise<Releases>>();
  return {
    provides: {
      provideReleases: releases.resolve,
      releases: async () => (await releases.promise)(),
      stick: async () => {
        stick ??= await (await import('./installer/stick.ts')).openStick(platform);
        return stick;
      },
    },
    rpc: {
      'onboarding.activity': async () => (await role.mesh()).activity(),
      'onboarding.key': async (_, { from }) => (await role.mesh()).keyFor(from),
      'onboarding.own-key-line': async () => ({ line: (await role.mesh()).ownKeyLine() }),
    },
    streams: {
      async *'onboarding.agent'({ arch }) {
        yield* (await role.mesh()).materials.read(arch);
      },
    },
    api: {
      'onboarding.role': async () => (role.isAssigned ? (await role.mesh()).view() : null),
      'onboarding.set-role': async (wanted) => ({ request: await (await role.mesh()).request(wanted.role) }),
      'onboarding.key-line': async (_, { principal }) => ({ line: await (await role.mesh()).keyLine(principal) }),
      'onboarding.confirm': async ({ hostKey }, { principal }) => ({
        request: await (await role.mesh()).requestConfirmation(hostKey, principal),
      }),
      'onboarding.install': async (pc, { principal }) => ({
        request: await (await role.mesh()).requestInstallation(pc, principal),
      }),
      'onboarding.add-agent': async ({ arch }, { body }) => {
        await (await role.mesh()).materials.write(arch, body, 'upload');
        return null;
      },
      report: reports.send,
      blink: async ({ node: reference }) => {
        const { self } = node.ownStatus();
        if ([self.name, self.fingerprint, self.aid].includes(reference))
          return { name: self.name, signs: face.showYourself() };
        const signs = textOf(await node.request(reference, 'blink', new Uint8Array(0), 5 * SECOND)) ?? '';
        return { name: reference, signs: printable(signs).slice(0, 200) };
      },
    },
    wire: {
      blink: () => utf8(face.showYourself()),
      'report.card': reports.receive('card'),
      'report.update': reports.receive('update'),
    },
    ready: () => void newcomer.settle().catch(platform.fatal),
    inventory: ({ outages }) => outages.flatMap(({ node: member, change }) => role.consequences(member, change)),
    problems: () => [
      ...cards.problems(),
      ...role.problems(),
      ...questionsAbout(platform, unconfirmedMembers(platform)),
    ],
    stop: async () => {
      newcomer.stop();
      cards.stop();
      face.stop();
      await role.stop();
    },
  };
}
