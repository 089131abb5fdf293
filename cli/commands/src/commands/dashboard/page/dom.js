// Views describe elements with `h`, and `patch` changes the document to match. Elements that stay keep their focus,
// selection and scroll position. Texts only ever become text nodes.

const SVG = 'http://www.w3.org/2000/svg';
const described = new WeakMap();

// `h('a.big', {href}, ...children)`. The attributes may be left out. `key` tells siblings apart, `style` is an object, and
// names that begin with `on` are listeners. Children that are false, null or empty are skipped.
export function h(name, ...children) {
  const [tag, ...classes] = name.split('.');
  const first = children[0];
  const { key, ...attributes } = first?.constructor === Object && !first.tag ? children.shift() : {};
  if (classes.length) attributes.class = classes.join(' ');
  return { tag, key, attributes, children };
}

export function patch(parent, children) {
  const wanted = keyed(children, '', new Map());
  const kept = new Map();
  for (const node of [...parent.childNodes]) {
    const key = described.get(node)?.key;
    if (wanted.has(key)) kept.set(key, node);
    else node.remove();
  }
  let place = parent.firstChild;
  for (const [key, child] of wanted) {
    const node = kept.get(key) ?? create(parent, child);
    update(node, described.get(node)?.child, child);
    described.set(node, { key, child });
    if (node === place) place = place.nextSibling;
    else parent.insertBefore(node, place);
  }
}

// Skipped children count as places too, so that one that appears does not shift the others.
function keyed(child, place, all) {
  if (Array.isArray(child)) child.forEach((one, at) => keyed(one, `${place}.${at}`, all));
  else if (child || child === 0) all.set(`${child.tag} ${child.key ?? place}`, child);
  return all;
}

function create(parent, { tag }) {
  if (!tag) return document.createTextNode('');
  return tag === 'svg' || parent.namespaceURI === SVG ? document.createElementNS(SVG, tag) : document.createElement(tag);
}

function update(node, before, after) {
  if (before === after) return;
  if (!after.tag) {
    node.data = after;
    return;
  }
  for (const name in { ...before?.attributes, ...after.attributes }) {
    const value = after.attributes[name];
    if (value !== before?.attributes[name]) set(node, name, value);
  }
  patch(node, after.children);
}

function set(node, name, value) {
  if (name.startsWith('on')) node[name] = value;
  else if (value == null || value === false) node.removeAttribute(name);
  else if (name === 'style') Object.assign(node.style, value);
  else node.setAttribute(name, value === true ? '' : value);
}

let due = false;

// Asks for the event `draw`, at most once for each frame.
export function redraw() {
  if (due) return;
  due = true;
  requestAnimationFrame(() => {
    due = false;
    dispatchEvent(new Event('draw'));
  });
}

// A listener that changes something, after which the page is drawn again.
export const changing = (change) => (event) => {
  change(event);
  redraw();
};
