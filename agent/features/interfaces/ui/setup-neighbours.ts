/** What a machine without a mesh finds on its LAN, and the mDNS names that it responds to. */
import { type Lan, lansOf } from '#agent/features/deploy/ingress/public/lans.ts';
import { loadMulticastNames } from '#agent/features/deploy/ingress/contract.ts';
import { SETUP_HOST } from '#agent/features/deploy/ingress/public/page-hosts.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { SECOND } from '#core/time/time.ts';

/**
 * The mDNS name that a machine holds as a lock while it creates a mesh. Probing for a name has one winner (RFC 6762,
 * section 8.2).
 */
const FOUNDING_HOST = 'robonet-founding.local';

/** A mesh found on the LAN. Its details come from mDNS advertisements, which anyone can forge. */
export interface FoundMesh {
  readonly tag: string;
  /** The text that follows "the mesh" on the page: the mesh's name, or "of NODE" if that is unknown. */
  readonly title: string;
  readonly name?: string | undefined;
}

export interface Neighbours {
  isOnSubnet(address: string): boolean;
  meshes(): Promise<readonly FoundMesh[]>;
  isTaken(host: string): Promise<boolean>;
  /** Takes the LAN-wide lock for creating a mesh. Returns false if another machine is creating a mesh. */
  beginFounding(): Promise<boolean>;
  endFounding(): void;
  /**
   * Starts or stops responding to the set-up host name over mDNS. Each call also picks up changed network interfaces.
   */
  answerForSetup(isOn: boolean): Promise<void>;
  close(): Promise<void>;
}

export async function openNeighbours({ members, settings, use }: Platform): Promise<Neighbours> {
  const { discovery } = (await use('discovery')).presence;
  const { MulticastNames } = await loadMulticastNames();
  const names = new MulticastNames(() => members.self().aid);
  const hosts = new Map<string, boolean>();
  const lans = (): readonly Lan[] => (settings.discovery ? lansOf() : []);
  const isTaken = async (host: string): Promise<boolean> => (await names.probe(lans(), host)) !== undefined;
  return {
    isOnSubnet: (address) => lansOf().some((lan) => lan.contains(address.replace(/^::ffff:|%.*$/g, ''))),
    async meshes() {
      await discovery.probe(SECOND);
      const agents = discovery.agents().map(({ properties }) => properties);
      return [...Map.groupBy(agents, ({ meshTag }) => meshTag)].flatMap(([tag, all]) => {
        const name = all.find(({ meshName }) => meshName)?.meshName ?? undefined;
        return tag === null ? [] : [{ tag, name, title: name ?? `of ${all[0]?.name}` }];
      });
    },
    isTaken,
    async beginFounding() {
      hosts.set(FOUNDING_HOST, true);
      return !(await isTaken(FOUNDING_HOST));
    },
    endFounding: () => void hosts.delete(FOUNDING_HOST),
    answerForSetup(isOn) {
      if (isOn) hosts.set(SETUP_HOST, true);
      else hosts.delete(SETUP_HOST);
      return names.set(lans(), () => hosts);
    },
    close: () => names.close(),
  };
}
