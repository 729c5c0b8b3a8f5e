/** When the focused element leaves the page, the focus goes to what was around it. So the keyboard and screen readers keep their place. */
export function keepFocus(root: HTMLElement): void {
  let path: HTMLElement[] = []
  root.addEventListener('focusin', (event) => {
    path = event.composedPath().filter((each) => each instanceof HTMLElement)
  })
  new MutationObserver(() => {
    if (path[0]?.isConnected !== false || document.activeElement !== document.body) return
    const place = path.find(({ isConnected }) => isConnected)!
    if (!place.hasAttribute('tabindex')) place.tabIndex = -1
    place.focus({ preventScroll: true })
  }).observe(root, { childList: true, subtree: true })
}
