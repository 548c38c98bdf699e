/** Merges what each feature says about this node into the one announcement that members receive. */
import { isDeepStrictEqual } from 'node:util';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import { type Capabilities, type Condition, NODE_CLASSES, type NodeView } from '#mesh/node/state/views.ts';
import type { LiveSettings } from '../config/live-settings.ts';
import type { EffectiveSettings } from '../config/load-config.ts';
import { failedFeatureSkill } from '../health/health.ts';
import { entriesOf, flatten, type Values } from '../config/values.ts';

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

const withInference = (skills: readonly string[]): string[] => [
  ...new Set([...skills, ...(skills.some(isForInference) ? ['ai-inference'] : [])]),
];

/** Applies the setting `class`, which overrules what the hardware suggests. */
function withClass(machine: Capabilities, setting: EffectiveSettings['class']): Capabilities {
  if (setting === 'auto') return machine;
  const { sleeps: _detected, ...others } = machine;
  return { ...others, class: setting, ...(setting === 'laptop' && { sleeps: true }) };
}

/** Returns the skill that announces a setting, if any. `key` is flat, as in `labels.room`. */
function skillOf(key: string, value: unknown): readonly string[] {
  const [, map, entry = ''] = /^(labels|folders|skills)\.(.+)$/.exec(key) ?? [];
  if (typeof value !== 'string' && map !== 'folders' && map !== 'skills') return [];
  if (key === 'class') return value === 'auto' ? [] : [`class=${String(value)}`];
  if (map === 'labels') return [`${entry}=${String(value)}`];
  return map === undefined ? [] : [`${map === 'skills' ? 'skill' : 'folder'}=${entry}`];
}

/** Returns a member as it would announce itself with these flat settings changed. Null stands for the default. */
export function withSettings(member: NodeView, changed: Values): NodeView {
  const name = typeof changed['name'] === 'string' ? changed['name'] : member.name;
  if (member.capabilities === null) return { ...member, name };
  const { class: present = 'auto', ...machine } = member.capabilities;
  const { sleeps: _announced, ...awake } = machine;
  const before = flatten({ class: present, labels: machine.labels ?? {} });
  const after = { ...before, ...changed };
  const dropped = Object.keys(changed).flatMap((key) => skillOf(key, before[key]));
  const added = Object.entries(changed).flatMap(([key, value]) => (value === null ? [] : skillOf(key, value)));
  const setting = NODE_CLASSES.find((each) => each === after['class']) ?? 'auto';
  const capabilities = {
    ...withClass(present === 'auto' ? machine : awake, setting),
    skills: withInference([...machine.skills.filter((skill) => !dropped.includes(skill)), ...added]),
    labels: Object.fromEntries(Object.entries(entriesOf(after, 'labels')).map(([key, value]) => [key, String(value)])),
  };
  return { ...member, name, capabilities };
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
    const skillsOf = (settings: object): readonly string[] =>
      Object.entries(flatten(settings)).flatMap(([key, value]) => skillOf(key, value));
    const all = [
      // First, because a list that is too long is cut at its end.
      ...parts.flatMap((part) => part.failed ?? []).map(failedFeatureSkill),
      ...skillsOf({ class: setting }),
      ...machine.skills,
      ...parts.flatMap((part) => part.skills ?? []),
      ...skillsOf({ skills, folders, labels }),
    ];
    this.#node.announceSelf({
      name,
      capabilities: {
        ...withClass(machine, setting),
        skills: withInference(all),
        labels: { ...labels },
        ...(drain === undefined ? {} : { drain }),
      },
      conditions: parts.flatMap((part) => part.conditions ?? []),
      publicAddresses: this.#settings.public_addresses.flatMap((text) => parseAddress(text, this.#settings.port) ?? []),
    });
  }
}
