// A minimal fake DOM: elements, selectors and bubbling events.

type Listener = (event: PageEvent) => void

/** An event with the fields that the page reads. */
interface PageEvent {
  readonly type: string
  readonly target: unknown
  currentTarget: unknown
  readonly defaultPrevented: boolean
  preventDefault(): void
  stopPropagation(): void
}

/** A target, and all that contain it. */
function* upwards(from: Target | null): Generator<Target> {
  for (let at = from; at; at = at.parentNode) yield at
}

/** Something that listens: an element, the document, the window. */
export class Target {
  parentNode: Target | null = null
  readonly #listeners: { readonly type: string; readonly listener: Listener }[] = []

  addEventListener(type: string, listener: Listener): void {
    this.#listeners.push({ type, listener })
  }

  removeEventListener(type: string, listener: Listener): void {
    const at = this.#listeners.findIndex(one => one.type === type && one.listener === listener)
    if (at >= 0) this.#listeners.splice(at, 1)
  }

  /** Returns whether the page has prevented what a browser does by itself. */
  dispatch(type: string, more: object = {}): boolean {
    let [isPrevented, isStopped] = [false, false]
    const event = {
      type,
      target: this as unknown,
      currentTarget: this as unknown,
      get defaultPrevented() {
        return isPrevented
      },
      preventDefault: () => void (isPrevented = true),
      stopPropagation: () => void (isStopped = true),
      ...more,
    }
    for (const at of upwards(this)) {
      if (isStopped) break
      event.currentTarget = at
      for (const { listener } of at.#listeners.filter(one => one.type === type)) {
        listener.call(at, event)
      }
    }
    return isPrevented
  }
}

class TextNode extends Target {
  readonly nodeType = 3
  data: string

  constructor(data: string) {
    super()
    this.data = data
  }

  get nextSibling(): Node | null {
    return siblingOf(this, 1)
  }

  remove(): void {
    removeNode(this)
  }
}

type Node = TextNode | PageElement

const siblingOf = (node: Node, step: number): Node | null => {
  const all = node.parentNode instanceof PageElement ? node.parentNode.childNodes : []
  return all[all.indexOf(node) + step] ?? null
}

const removeNode = (node: Node): void => {
  if (node.parentNode instanceof PageElement) node.parentNode.removeChild(node)
}

export class PageElement extends Target {
  readonly nodeType = 1
  readonly localName: string
  readonly namespaceURI = 'http://www.w3.org/1999/xhtml'
  readonly ownerDocument: PageDocument
  readonly attributes = new Map<string, string>()
  readonly style = {}
  childNodes: Node[] = []
  scrollTop = 0
  scrollHeight = 0
  clientHeight = 0
  // Preact looks for these properties to learn which events are written in lower case.
  readonly onclick = null
  readonly onkeydown = null
  readonly oninput = null
  readonly onchange = null
  readonly onsubmit = null
  readonly onclose = null
  readonly onscroll = null
  readonly onpointermove = null
  readonly onpointerleave = null

  readonly classList = {
    toggle: (name: string, isOn: boolean) => this.setAttribute('class', isOn ? name : ''),
  }

  constructor(document: PageDocument, name: string) {
    super()
    this.ownerDocument = document
    this.localName = name
  }

  get firstChild(): Node | null {
    return this.childNodes[0] ?? null
  }

  get nextSibling(): Node | null {
    return siblingOf(this, 1)
  }

  get children(): PageElement[] {
    return this.childNodes.filter(node => node instanceof PageElement)
  }

  get rows(): PageElement[] {
    return this.children.filter(({ localName }) => localName === 'tr')
  }

  get nextElementSibling(): PageElement | null {
    return this.#beside(1)
  }

  get previousElementSibling(): PageElement | null {
    return this.#beside(-1)
  }

  #beside(step: number): PageElement | null {
    const all = this.parentNode instanceof PageElement ? this.parentNode.children : []
    return all[all.indexOf(this) + step] ?? null
  }

  get isConnected(): boolean {
    return this.ownerDocument.body.contains(this)
  }

  get textContent(): string {
    return this.childNodes
      .map(node => (node instanceof TextNode ? node.data : node.textContent))
      .join('')
  }

  set textContent(text: string) {
    this.childNodes = []
    if (text !== '') this.append(new TextNode(text))
  }

  setAttribute(name: string, value: unknown): void {
    this.attributes.set(name, String(value))
  }

  getAttribute(name: string): string | null {
    return this.attributes.get(name) ?? null
  }

  removeAttribute(name: string): void {
    this.attributes.delete(name)
  }

  append(node: Node): void {
    this.insertBefore(node, null)
  }

  appendChild(node: Node): void {
    this.append(node)
  }

  insertBefore(node: Node, next: Node | null): Node {
    removeNode(node)
    this.childNodes.splice(next ? this.childNodes.indexOf(next) : this.childNodes.length, 0, node)
    node.parentNode = this
    return node
  }

  removeChild(node: Node): void {
    const { ownerDocument: document } = this
    if (node instanceof PageElement && node.contains(document.activeElement)) {
      document.activeElement = document.body
    }
    this.childNodes = this.childNodes.filter(one => one !== node)
    node.parentNode = null
  }

  remove(): void {
    removeNode(this)
  }

  contains(node: Target | null): boolean {
    return [...upwards(node)].includes(this)
  }

  matches(selectors: string): boolean {
    return selectors.split(',').some(selector => {
      const words = selector.trim().split(/\s+/)
      if (!isOne(this, words.pop()!)) return false
      let at = this.parentNode
      for (const word of words.reverse()) {
        while (at instanceof PageElement && !isOne(at, word)) at = at.parentNode
        if (!(at instanceof PageElement)) return false
        at = at.parentNode
      }
      return true
    })
  }

  closest(selector: string): PageElement | null {
    if (this.matches(selector)) return this
    return this.parentNode instanceof PageElement ? this.parentNode.closest(selector) : null
  }

  querySelectorAll(selector: string): PageElement[] {
    return this.children.flatMap(child => [
      ...(child.matches(selector) ? [child] : []),
      ...child.querySelectorAll(selector),
    ])
  }

  querySelector(selector: string): PageElement | null {
    return this.querySelectorAll(selector)[0] ?? null
  }

  focus({ preventScroll = false } = {}): void {
    this.ownerDocument.activeElement = this
    if (!preventScroll) this.ownerDocument.scrolledTo = this
  }

  blur(): void {
    this.ownerDocument.activeElement = this.ownerDocument.body
  }

  showModal(): void {
    this.setAttribute('open', '')
  }

  close(): void {
    this.removeAttribute('open')
    this.dispatch('close')
  }

  getBoundingClientRect(): object {
    return { left: 100, width: 800 }
  }
}

export class InputElement extends PageElement {
  #value = ''
  isSelected = false

  select(): void {
    this.isSelected = true
  }

  get value(): string {
    return this.#value
  }

  set value(value: unknown) {
    this.#value = String(value)
  }

  get type(): string {
    return this.getAttribute('type') ?? 'text'
  }

  set type(type: string) {
    this.setAttribute('type', type)
  }
}

/** Whether one word of a selector fits an element: `input[type=search]`, `tr` or `*`. */
function isOne(element: PageElement, selector: string): boolean {
  const [, name, attribute, value] = /^([\w*]+)(?:\[(\w+)=(\w+)\])?$/.exec(selector) ?? []
  if (name === undefined) throw new Error(`no such selector here: ${selector}`)
  if (name !== '*' && name !== element.localName) return false
  return attribute === undefined || element.getAttribute(attribute) === value
}

export class PageDocument extends Target {
  readonly body = new PageElement(this, 'body')
  activeElement: PageElement = this.body
  /** The element that the focus has brought into view last. */
  scrolledTo: PageElement | undefined
  title = ''
  hidden = false

  constructor() {
    super()
    this.body.parentNode = this
  }

  createElement(name: string): PageElement {
    return new (name === 'input' || name === 'textarea' ? InputElement : PageElement)(this, name)
  }

  createElementNS(_space: string, name: string): PageElement {
    return this.createElement(name)
  }

  createTextNode(text: string): TextNode {
    return new TextNode(text)
  }

  querySelector(selector: string): PageElement | null {
    return this.body.querySelector(selector)
  }

  getElementById(id: string): PageElement | null {
    return this.body.querySelectorAll('*').find(one => one.getAttribute('id') === id) ?? null
  }
}
