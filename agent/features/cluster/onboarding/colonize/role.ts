/** Announces whether this node provisions new machines, for the mesh's role or with a service of its own. */
import { existsSync } from 'node:fs';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { COLONIZE } from '#agent/platform/peers/colonize-skill.ts';
import type { MeshRole } from './mesh-role.ts';
import type { Consequence, NodeChange } from '#agent/platform/health/consequence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

export class ColonizeRole {
  readonly #platform: Platform;
  readonly #unwatch: () => void;
  #mesh: Promise<MeshRole> | undefined;
  /** The value of `#mesh`, once it has loaded. */
  #loaded: MeshRole | undefined;
  #meshSkills: readonly string[] = [];
  #isOn: boolean | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#unwatch = platform.store.onChange('approved/', () => this.check());
    this.check();
  }

  get isAssigned(): boolean {
    return this.#platform.store.local.list('approved/colonize').entries.length > 0;
  }

  /** Returns this node's part in the mesh's colonize role, loading its code on first use. */
  mesh(): Promise<MeshRole> {
    const announce = (skills: readonly string[]): void => {
      this.#meshSkills = skills;
      this.check();
    };
    this.#mesh ??= import('./mesh-role.ts').then((module) => {
      this.#loaded = new module.MeshRole(this.#platform, announce);
      return this.#loaded;
    });
    return this.#mesh;
  }

  problems(): readonly Problem[] {
    return this.#loaded?.problems() ?? [];
  }

  /**
   * Returns what happens to the colonize role if the node is taken out. Throws if the role is assigned and its code has
   * not loaded.
   */
  consequences(node: NodeView, change: NodeChange): readonly Consequence[] {
    if (this.#loaded === undefined && this.isAssigned) throw new Error('the colonize role has not loaded');
    return this.#loaded?.consequences(node, change) ?? [];
  }

  check(): void {
    const { node, runDirectory, announce, health } = this.#platform;
    if (this.#mesh === undefined && this.isAssigned)
      void health.loop('loading the colonize role', { graceMs: 0 }).run(() => this.mesh());
    // systemd keeps this folder while the service runs.
    const skills = [...this.#meshSkills, ...(existsSync(`${runDirectory}-${COLONIZE}`) ? [COLONIZE] : [])];
    const isOn = skills.includes(COLONIZE);
    if (this.#isOn === !isOn)
      node.record(
        isOn
          ? { code: 'COLONIZE_BEGAN', severity: 'notice', text: 'this node watches the LAN for new machines' }
          : {
              code: 'COLONIZE_ENDED',
              severity: 'notice',
              text: 'this node has stopped watching the LAN for new machines',
            },
      );
    this.#isOn = isOn;
    announce({ skills });
  }

  async stop(): Promise<void> {
    this.#unwatch();
    await (await this.#mesh)?.stop();
  }
}
