/** Publishes a node's events to its stored event ring, its listeners and the log. */
import type { EventRecord } from '#mesh/node/state/views.ts';
import type { Environment } from './environment.ts';
import { EventRing } from './event-ring.ts';

export class NodeEvents {
  readonly #env: Environment;
  readonly #self: () => string | null;
  #ring: EventRing | null = null;
  readonly #ringListeners: ((event: EventRecord) => void)[] = [];

  constructor(env: Environment, self: () => string | null) {
    this.#env = env;
    this.#self = self;
  }

  open(folder: string): void {
    if (this.#ring !== null) return;
    this.#ring = new EventRing(folder, this.#env.options.disk);
    for (const listener of this.#ringListeners) this.#ring.listen(listener);
    for (const problem of this.#ring.problems) this.#env.log('warning', `events are not saved to disk: ${problem}`);
  }

  recent(limit: number): readonly EventRecord[] {
    return this.#ring?.recent(limit) ?? [];
  }

  listen(listener: (event: EventRecord) => void): () => void {
    if (this.#ring !== null) return this.#ring.listen(listener);
    this.#ringListeners.push(listener);
    return () => {
      this.#ringListeners.splice(this.#ringListeners.indexOf(listener), 1);
    };
  }

  publish(events: readonly EventRecord[]): void {
    this.#ring?.add(events);
    for (const event of events)
      this.#env.log(event.severity === 'critical' ? 'error' : event.severity, `${event.code}: ${event.text}`, {
        code: event.code,
      });
  }

  record(code: string, severity: EventRecord['severity'], text: string, data: EventRecord['data'] = {}): void {
    this.publish([
      { at: Math.floor(this.#env.clock.now().wall), code, severity, text, aid: this.#self(), source: null, data },
    ]);
  }
}
