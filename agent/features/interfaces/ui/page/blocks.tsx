/** Draws the blocks of a panel. */
import type { JSX } from 'preact';
import type { LabelledLink, Notice } from '#agent/platform/contract/panel.ts';
import type { Button, PageBlock, Route } from '../panels/protocol.ts';
import { Buttons } from './actions.tsx';
import { CardsView, DetailsView } from './cards.tsx';
import { CellView, Prose } from './cell.tsx';
import { ChartView } from './chart.tsx';
import { GraphView } from './graph.tsx';
import { MapView } from './map.tsx';
import { Consequences, Folded, NoticeView } from './notice.tsx';
import { hrefOf } from './route.ts';
import { TableView } from './table.tsx';
import { UploadButton } from './upload.tsx';

const NOTICES_SHOWN = 3;

export function Blocks({
  route,
  blocks,
  isStale,
}: {
  route: Route;
  blocks: readonly PageBlock[];
  isStale: boolean;
}): JSX.Element {
  return (
    <div class={isStale ? 'blocks stale' : 'blocks'}>
      {blocks.map((block, index) => (
        <BlockView
          key={`${block.kind} ${blocks.slice(0, index).filter(({ kind }) => kind === block.kind).length}`}
          route={route}
          block={block}
        />
      ))}
    </div>
  );
}

function BlockView({ route, block }: { route: Route; block: PageBlock }): JSX.Element | null {
  switch (block.kind) {
    case 'notices':
      return block.notices.length === 0 ? null : <Notices notices={block.notices} />;
    case 'toolbar':
      return (
        <div class="row toolbar">
          {block.upload !== undefined && <UploadButton prefix={block.upload} />}
          {block.links?.map((link) => (
            <LinkButton key={link.label} link={link} />
          ))}
          <Buttons buttons={block.actions} />
        </div>
      );
    case 'cards':
      return (
        <>
          {block.filters?.[1] && <Filters label={block.title} filters={block.filters} route={route} />}
          <CardsView key={route.query} block={block} />
        </>
      );
    case 'table':
      return <TableView table={block} />;
    case 'chart':
      return <ChartView chart={block} />;
    case 'map':
      return <MapView nodes={block.nodes} />;
    case 'figures':
      return (
        <dl class="figures">
          {block.figures.map(({ label, value, note }) => (
            <div key={label} class="card">
              <dt>{label}</dt>
              <dd class="figure">
                <CellView cell={value} />
              </dd>
              {note && <dd class="note">{note}</dd>}
            </div>
          ))}
        </dl>
      );
    case 'details':
      return <DetailsView block={block} />;
    case 'checklist':
      return (
        <label class="checklist">
          {block.done} of {block.total} set-up steps done
          <progress value={block.done} max={block.total} />
        </label>
      );
    case 'graph':
    case 'text':
      return (
        <section class="card">
          <header>
            <h2>{block.title}</h2>
            {block.kind === 'text' && block.filters && (
              <Filters label={block.title} filters={block.filters} route={route} />
            )}
          </header>
          {block.kind === 'graph' ? (
            <GraphView graph={block} />
          ) : block.text === '' ? (
            <p class="empty">Empty.</p>
          ) : (
            <Preformatted {...block} />
          )}
        </section>
      );
  }
}

function LinkButton({ link }: { link: LabelledLink }): JSX.Element {
  return (
    <a class={link.method ? 'button primary' : 'button'} href={hrefOf(link)}>
      {link.label}
    </a>
  );
}

function Filters({ label, filters, route }: { label: string; filters: readonly string[]; route: Route }): JSX.Element {
  return (
    <nav class="ranges" aria-label={`Filter ${label}`}>
      {['', ...filters].map((query) => (
        <a
          key={query}
          href={hrefOf({ ...route, query })}
          aria-current={query === (route.query ?? '') ? 'true' : undefined}
        >
          {query || 'All'}
        </a>
      ))}
    </nav>
  );
}

function Preformatted({ title, text }: { title: string; text: string }): JSX.Element {
  return (
    <div class="text" role="group" aria-label={title} tabIndex={0}>
      <pre>{text}</pre>
    </div>
  );
}

function Notices({ notices }: { notices: readonly Notice<Button>[] }): JSX.Element {
  // Beneath a critical problem, mere notices would push the affected apps off the screen.
  const hasCriticalProblem = notices[0]?.tone === 'critical' && notices[0].consequences !== undefined;
  const urgent = hasCriticalProblem ? notices.filter(({ tone }) => tone === 'critical' || tone === 'warning') : notices;
  const shown = Math.min(NOTICES_SHOWN, urgent.length);
  const views = notices.map((notice, index) => (
    <NoticeView key={index} {...notice}>
      {notice.effects && (
        <ul>
          {notice.effects.map((text) => (
            <li key={text}>
              <Prose text={text} />
            </li>
          ))}
        </ul>
      )}
      <Folded lines={notice.details} />
      <Buttons buttons={notice.actions} subject={notice.subject} />
      {notice.link && <LinkButton link={notice.link} />}
      <Consequences lines={notice.consequences} />
    </NoticeView>
  ));
  return (
    <div class="notices">
      {views.slice(0, shown)}
      {views.length > shown && (
        <details>
          <summary>{views.length - shown} more</summary>
          {views.slice(shown)}
        </details>
      )}
    </div>
  );
}
