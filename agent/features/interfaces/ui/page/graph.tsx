/** Steps and their dependencies. */
import type { JSX } from 'preact';
import type { Graph } from '#agent/platform/contract/panel.ts';
import { layOutSteps } from './layout.ts';

const WIDTH = 180;
const HEIGHT = 84;
const GAP_X = 48;
const GAP_Y = 16;

export function GraphView({ graph: { title, steps } }: { graph: Graph }): JSX.Element {
  const isChain = steps.every(({ needs }, index) => needs.join() === (steps[index - 1]?.id ?? ''));
  if (isChain)
    return (
      <ol class="steps chain" aria-label={title}>
        {steps.map((step) => (
          <li key={step.id} class={step.state?.tone}>
            <Step step={step} />
          </li>
        ))}
      </ol>
    );
  const corners = new Map(
    [...layOutSteps(steps)].map(([id, { column, row }]) => [
      id,
      { left: column * (WIDTH + GAP_X), top: row * (HEIGHT + GAP_Y) },
    ]),
  );
  const width = Math.max(...[...corners.values()].map(({ left }) => left)) + WIDTH;
  const height = Math.max(...[...corners.values()].map(({ top }) => top)) + HEIGHT;
  const edge = (from: string, to: string): string => {
    const start = corners.get(from);
    const end = corners.get(to);
    if (start === undefined || end === undefined) return '';
    const y0 = start.top + HEIGHT / 2;
    const y1 = end.top + HEIGHT / 2;
    const bend = end.left - GAP_X / 2;
    return `M${start.left + WIDTH} ${y0}H${end.left - GAP_X}C${bend} ${y0} ${bend} ${y1} ${end.left - 4} ${y1}m-4 -4l5 4l-5 4`;
  };
  const labels = new Map(steps.map(({ id, label }) => [id, label]));
  return (
    <div class="scroll graph" role="group" aria-label={title} tabIndex={0}>
      <svg width={width} height={height} aria-hidden="true">
        <path d={steps.flatMap(({ id, needs }) => needs.map((need) => edge(need, id))).join('')} />
      </svg>
      <ol class="steps">
        {steps.map((step) => {
          const { left = 0, top = 0 } = corners.get(step.id) ?? {};
          return (
            <li
              key={step.id}
              class={step.state?.tone}
              title={step.detail}
              style={{ left: `${left}px`, top: `${top}px`, width: `${WIDTH}px`, height: `${HEIGHT}px` }}
            >
              <Step step={step} />
              {step.needs.length > 0 && (
                <span class="hidden">after {step.needs.map((need) => labels.get(need)).join(', ')}</span>
              )}
            </li>
          );
        })}
      </ol>
    </div>
  );
}

function Step({ step: { label, state, detail } }: { step: Graph['steps'][number] }): JSX.Element {
  return (
    <>
      <strong>{label}</strong>
      {state && <span class={`status ${state.tone}`}>{state.text}</span>}
      {detail && <small>{detail}</small>}
    </>
  );
}
