/** The network port on Linux. */
import { Resolver } from 'node:dns/promises';
import { Readable } from 'node:stream';
import { isSystemAgent } from '#agent/platform/host/appliance.ts';
import type { MachineFolders } from '#agent/platform/machine/machine.ts';
import { shellVariables } from '#agent/platform/workloads/container-arguments.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { SECOND } from '#core/time/time.ts';
import type { NetworkCalls } from '../model/calls.ts';
import { NETWORK_LIMITS } from '../model/limits.ts';
import { RADIO, SURVEY, TRIAL } from '../shell/scripts.ts';
import type { Survey } from './backend.ts';
import { fileLines, lastTrial } from './folder.ts';
import { backendOf, parseSurvey, stateOf } from './state.ts';

const ask = (...words: readonly string[]): Promise<string> => runAsRoot({ script: SURVEY, words });

export function linuxNetwork({ stateDirectory }: MachineFolders): NetworkCalls {
  const survey = async (): Promise<Survey> => parseSurvey(isSystemAgent(stateDirectory) ? await ask('survey') : '');
  /** The UUID of the NetworkManager profile of the last trial that this agent began. */
  let profile: string | undefined;
  return {
    describe: async () => stateOf(await survey()),
    async probe() {
      const found = await survey();
      const state = stateOf(found);
      const answering = state.interfaces.map(async ({ name, gateway }) =>
        gateway !== null && (await ask('answers', name, gateway)) !== '' ? name : [],
      );
      const [routed, servers] = await Promise.all([Promise.all(answering), Promise.all(state.dns.map(answersQueries))]);
      const isApplied = profile === undefined || backendOf(found)?.links.some((link) => link.profile === profile);
      return { state, routed: routed.flat(), hasNameServer: servers.includes(true), isApplied: isApplied === true };
    },
    isTaken: async (link, host) => (await ask('holder', link, host)) !== '',
    lastTrial: () => Promise.resolve(lastTrial()),
    async begin(id, setting) {
      const backend = backendOf(await survey());
      if (backend === undefined) throw new Error('its network manager has stopped');
      const edit = backend.edit(setting);
      const needsRadio = setting.kind === 'add-wifi' && edit.program === 'NetworkManager';
      profile = edit.profile;
      const variables = shellVariables({
        program: edit.program,
        link: edit.link,
        profile: profile ?? '',
        old_profile: edit.oldProfile ?? '',
        needs_radio: needsRadio,
        country: needsRadio && setting.country !== backend.wifi?.country ? setting.country : '',
        old_country: backend.wifi?.country ?? '',
      });
      const words = ['begin', id, String(NETWORK_LIMITS.revertMs / SECOND), TRIAL, variables];
      // Every user can read a command line, so the files go through standard input.
      await runAsRoot({ script: TRIAL, words, input: Readable.from([fileLines(edit.files)]) });
      // The driver's WPA3 support may be masked.
      if (needsRadio && setting.security === 'wpa3') await runAsRoot({ script: RADIO, words: [] });
    },
    keep: async (outcome) => {
      await runAsRoot({ script: TRIAL, words: ['keep', outcome] });
    },
    revert: async (reason) => {
      await runAsRoot({ script: TRIAL, words: ['revert', reason] });
    },
    tuneRadio: async () => {
      await runAsRoot({ script: RADIO, words: [] });
    },
  };
}

/** Whether the name server responds to a query. Any response counts, since the LAN may have no internet. */
function answersQueries(server: string): Promise<boolean> {
  const resolver = new Resolver({ timeout: SECOND, tries: 2 });
  resolver.setServers([server]);
  return resolver.resolve4('robonet.invalid').then(
    () => true,
    (error: unknown) => !['ETIMEOUT', 'ECONNREFUSED'].includes(String((error as NodeJS.ErrnoException).code)),
  );
}
