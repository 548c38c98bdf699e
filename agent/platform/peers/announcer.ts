/** Merges what each feature says about this node into the one announcement that members receive. */
import { isDeepStrictEqual } from 'node:util';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import type { Capabilities, Condition } from '#mesh/node/state/views.ts';
import type { LiveSettings } from '../config/live-settings.ts';
import type { EffectiveSettings } from '../config/load-config.ts';
import { failedFeatureSkill } from '../health/health.ts';

export interface Announcement {
  /** The machine's capabilities. Nothing is announced until a feature has supplied them. */
  readonly capabilities?: Capabilities;
  readonly conditions?: readonly Condition[];
  /** What `--needs` can ask for, such as `ai-inference` or `skill=shrink`. */
  readonly skills?: readonly string[];
  /** Features that failed to start. */
  readonly failed?: readonly string[];
  readonly drain?: Capabilities['drain'];
}

const INFERENCE = '(?:ai|llm|(?:ai[-_])?inference)';
const INFERENCE_SKILL = new RegExp(
  `^(?!folder=|query=)[^=]+=${INFERENCE}$|^${INFERENCE}=(?!(?:false|no|none|off|0)$)`,
  'i',
);

/** Whether a skill or label marks the node for AI inference, such as `skill=ai-inference`, `role=ai` or `ai=true`. */
const isForInference = (skill: string): boolean => INFERENCE_SKILL.test(skill);

/** Applies the setting `class`, which overrules what the hardware suggests. */
function withClass(machine: Capabilities, setting: EffectiveSettings['class']): Capabilities {
  if (setting === 'auto') return machine;
  const { sleeps: _detected, ...others } = machine;
  return { ...others, class: setting, ...(setting === 'laptop' && { sleeps: true }) };
}

export class Announcer {
  readonly #node: Pick<MeshNode, 'announceSelf'>;
  readonly #settings: EffectiveSettings;
  readonly #parts = new Map<string, Announcement>();
  #isStarted = false;

  constructor(node: Pick<MeshNode, 'announceSelf'>, live: LiveSettings) {
    this.#node = node;
    this.#settings = live.settings;
    live.onChange(/^(?:name$|class$|public_addresses$|labels\.|folders\.|skills\.)/, () => {
      if (this.#isStarted) this.#send();
    });
  }

  /**
   * Sends the first announcement. Call it after all background services have started, so that a draining node never
   * appears to be in service.
   */
  start(): void {
    this.#isStarted = true;
    this.#send();
  }

  set(feature: string, part: Announcement): void {
    // Every announcement goes to every peer, whose Sentinel counts it.
    if (isDeepStrictEqual(this.#parts.get(feature), part)) return;
    this.#parts.set(feature, structuredClone(part));
    if (this.#isStarted) this.#send();
  }

  #send(): void {
    const parts = [...this.#parts.values()];
    const machine = parts.find((part) => part.capabilities !== undefined)?.capabilities;
    if (machine === undefined) return;
    const { name, class: setting, labels, folders, skills } = this.#settings;
    const drain = parts.find((part) => part.drain !== undefined)?.drain;
    const all = new Set([
      // First, because a list that is too long is cut at its end.
      ...parts.flatMap((part) => part.failed ?? []).map(failedFeatureSkill),
      ...(setting === 'auto' ? [] : [`class=${setting}`]),
      ...machine.skills,
      ...parts.flatMap((part) => part.skills ?? []),
      ...Object.keys(skills).map((skill) => `skill=${skill}`),
      ...Object.keys(folders).map((folder) => `folder=${folder}`),
      ...Object.entries(labels).map(([key, value]) => `${key}=${value}`),
    ]);
    if ([...all].some(isForInference)) all.add('ai-inference');
    this.#node.announceSelf({
      name,
      capabilities: {
        ...withClass(machine, setting),
        skills: [...all],
        labels: { ...labels },
        ...(drain === undefined ? {} : { drain }),
      },
      conditions: parts.flatMap((part) => part.conditions ?? []),
      publicAddresses: this.#settings.public_addresses.flatMap((text) => parseAddress(text, this.#settings.port) ?? []),
    });
  }
}
