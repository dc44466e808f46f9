"""A script that measures the contrast of a page's text in a browser."""

CONTRAST = """
const colour = (text) => {
  const [r, g, b, a = 1] = text.match(/[\\d.]+/g).map(Number);
  return [r, g, b, a];
};
const over = (top, below) => [0, 1, 2].map((i) => top[i] * top[3] + below[i] * (1 - top[3])).concat(1);
const light = (one) => {
  const linear = (v) => v <= 0.03928 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4;
  const [r, g, b] = one.slice(0, 3).map((v) => linear(v / 255));
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
};
const behind = (element) => {
  const layers = [];
  const own = ":scope > rect, :scope > circle";
  const shape = element.closest("svg") && element.parentElement.querySelector(own);
  if (shape) layers.push(colour(getComputedStyle(shape).fill));
  for (let one = element; one; one = one.parentElement) {
    layers.push(colour(getComputedStyle(one).backgroundColor));
  }
  return layers.reverse().reduce((below, top) => over(top, below), [255, 255, 255, 1]);
};
const found = [];
const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (texts.nextNode()) {
  const element = texts.currentNode.parentElement;
  if (!texts.currentNode.data.trim()) continue;
  if (!element.checkVisibility({ visibilityProperty: true })) continue;
  if (element.closest("title, style, script, defs")) continue;
  const style = getComputedStyle(element);
  const background = behind(element);
  const text = over(colour(element.closest("svg") ? style.fill : style.color), background);
  const [a, b] = [light(text), light(background)].sort((x, y) => y - x);
  found.push([(a + 0.05) / (b + 0.05), texts.currentNode.data.trim(), element.outerHTML.slice(0, 120)]);
}
return found;
"""
