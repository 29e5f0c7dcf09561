/** Helpers to find and create DOM elements. */

export function byId<Kind extends HTMLElement = HTMLElement>(id: string): Kind {
  const found = document.getElementById(id);
  if (found === null) throw new TypeError(`the page has no #${id}`);
  return found as Kind;
}

export function el(tag: string, props: Record<string, unknown> = {}, ...children: (Node | string)[]): HTMLElement {
  const element = Object.assign(document.createElement(tag), props);
  element.append(...children);
  return element;
}

export const note = (text: string): HTMLElement => el('p', { className: 'note' }, text);

export function button(text: string, onclick: () => void, props: Record<string, unknown> = {}): HTMLElement {
  return el('button', { type: 'button', onclick, ...props }, text);
}
