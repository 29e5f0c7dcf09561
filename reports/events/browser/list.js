// Filters the list of events (../section.ts). Texts from the run only ever become text nodes.
/** @import { ListData, RunEvent } from '../event.ts' */
(() => {
  const ROWS = 200;
  const WIDTH = 500;
  /** @type {<Found extends Element = HTMLElement>(selector: string) => Found} */
  const find = (selector) => /** @type {never} */ (document.querySelector(`#events ${selector}`));
  /** @type {(name: string) => HTMLInputElement} */
  const field = (name) => find(`[name=${name}]`);
  /** @type {ListData} */
  const { events, focusMs, axisMs } = JSON.parse(find('script').textContent ?? '');
  const [form, list, body, status] = [find('form'), find('.event-list'), find('tbody'), find('[role=status]')];
  const lanes = [...find('.event-lanes').querySelectorAll('svg')];
  const spanMs = axisMs[1] - axisMs[0];
  /** @type {RunEvent[]} */
  let matches = [];
  let [first, last] = [0, 0];

  /** @param {number} ms */
  const xOf = (ms) => Math.min(WIDTH, Math.max(0, (WIDTH * (ms - axisMs[0])) / spanMs));
  /** @type {(name: string, otherwise: number) => number} */
  const timeIn = (name, otherwise) => (field(name).value === '' ? otherwise : 1000 * Number(field(name).value));

  /** @param {RunEvent} event */
  function rowOf({ ms, member = '', kind, text, tone, isNew }) {
    const row = document.createElement('tr');
    row.className = [kind, tone, isNew && 'new'].filter(Boolean).join(' ');
    row.append(Object.assign(document.createElement('th'), { scope: 'row', textContent: (ms / 1000).toFixed(3) }));
    for (const cell of [member, kind, text]) row.insertCell().textContent = cell;
    return row;
  }

  function showButtons() {
    field('earlier').hidden = first === 0;
    field('later').hidden = last === matches.length;
  }

  /** Returns the events that pass all filters but the range. A violation or a gap is always worth knowing of. */
  function filtered() {
    const kinds = new Set(new FormData(/** @type {HTMLFormElement} */ (form)).getAll('kind'));
    const [member, onlyNew] = [field('member').value, field('new')?.checked];
    const words = field('search').value.toLowerCase().split(/\s+/).filter(Boolean);
    return events.filter((event) => {
      if (event.kind === 'violation') return true;
      if (!kinds.has(event.kind) || (member !== '' && (event.member ?? member) !== member)) return false;
      if (event.tone === 'gap') return true;
      const text = words.length === 0 ? '' : event.text.toLowerCase();
      return (!onlyNew || event.kind !== 'log' || event.isNew) && words.every((word) => text.includes(word));
    });
  }

  /** @param {RunEvent[]} all */
  function drawTicks(all) {
    /** @type {Map<string, Set<number>>} */
    const places = new Map();
    for (const { ms, member, tone } of all) {
      const key = `${member} ${tone === 'warning' || tone === 'error'}`;
      places.set(key, (places.get(key) ?? new Set()).add(Math.round(xOf(ms))));
    }
    for (const lane of lanes.slice(1))
      for (const [index, path] of lane.querySelectorAll('.ticks').entries()) {
        const all = [...(places.get(`${lane.dataset.member} ${index === 1}`) ?? [])];
        path.setAttribute('d', all.map((x) => `M${x} 2v6`).join(''));
      }
  }

  function update() {
    const [fromMs, untilMs] = [timeIn('from', -Infinity), timeIn('until', Infinity)];
    const all = filtered();
    matches = all.filter(({ ms }) => ms >= fromMs && ms <= untilMs);
    drawTicks(all);
    const hasRange = Number.isFinite(fromMs) || Number.isFinite(untilMs);
    for (const range of lanes.flatMap((lane) => lane.querySelector('.range') ?? [])) {
      range.setAttribute('x', String(xOf(fromMs)));
      range.setAttribute('width', String(hasRange ? Math.max(1, xOf(untilMs) - xOf(fromMs)) : 0));
    }
    const violation = matches.findIndex(({ kind }) => kind === 'violation');
    const isAtFocus = !Number.isFinite(fromMs) && focusMs > 0;
    const focus = !isAtFocus ? 0 : violation < 0 ? matches.findLastIndex(({ ms }) => ms <= focusMs) : violation;
    first = Math.max(0, focus - ROWS);
    last = Math.min(matches.length, Math.max(0, focus) + ROWS);
    body.replaceChildren(...matches.slice(first, last).map(rowOf));
    showButtons();
    const row = /** @type {HTMLElement | undefined} */ (body.children[focus - first]);
    list.scrollTop = row && isAtFocus ? row.offsetTop + row.offsetHeight - 0.85 * list.clientHeight : 0;
    status.textContent = `${matches.length.toLocaleString('en')} of ${events.length.toLocaleString('en')} events match.`;
  }

  field('earlier').addEventListener('click', () => {
    const height = list.scrollHeight - list.scrollTop;
    body.prepend(...matches.slice(Math.max(0, first - ROWS), first).map(rowOf));
    first = Math.max(0, first - ROWS);
    showButtons();
    list.scrollTop = list.scrollHeight - height;
    list.focus();
  });
  field('later').addEventListener('click', () => {
    body.append(...matches.slice(last, last + ROWS).map(rowOf));
    last = Math.min(matches.length, last + ROWS);
    showButtons();
    list.focus();
  });

  for (const lane of lanes) {
    /** @param {PointerEvent} event */
    const secondsAt = ({ clientX }) => {
      const { left, width } = lane.getBoundingClientRect();
      return (axisMs[0] + (spanMs * (clientX - left)) / width) / 1000;
    };
    lane.addEventListener('pointerdown', (down) => {
      const start = secondsAt(down);
      /** @type {(from: number, until: number) => void} */
      const select = (from, until) => {
        field('from').value = Math.min(from, until).toFixed(2);
        field('until').value = Math.max(from, until).toFixed(2);
        update();
      };
      // A click selects the time around it.
      select(start - spanMs / 100_000, start + spanMs / 100_000);
      lane.setPointerCapture(down.pointerId);
      lane.onpointermove = (move) => Math.abs(move.clientX - down.clientX) > 2 && select(start, secondsAt(move));
      lane.onlostpointercapture = () => (lane.onpointermove = null);
    });
  }

  form.addEventListener('input', update);
  form.addEventListener('submit', (event) => event.preventDefault());
  // The fields are reset after the event.
  form.addEventListener('reset', () => requestAnimationFrame(update));
  form.hidden = false;
  update();
})();
