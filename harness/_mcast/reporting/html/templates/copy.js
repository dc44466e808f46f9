"use strict";
// The copy buttons. Only the button of the block that is in the clipboard reads "Copied".

const copyButtons = document.querySelectorAll("button.copy");

async function copyText(element) {
  try {
    await navigator.clipboard.writeText(element.textContent);
    return true;
  } catch {
    // A page that is served without TLS has no clipboard API.
    getSelection().selectAllChildren(element);
    return document.execCommand("copy");
  }
}

for (const button of copyButtons) {
  button.hidden = false;
  button.addEventListener("click", async () => {
    const isCopied = await copyText(button.closest(".block").querySelector("pre"));
    for (const other of copyButtons) {
      other.textContent = "Copy";
    }
    button.textContent = isCopied ? "Copied" : "Not copied: press Ctrl+C";
  });
}
