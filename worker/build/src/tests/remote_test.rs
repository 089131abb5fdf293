//! `ADD` of files from web servers.

use super::site::Site;

const URL: &str = "https://example.com/x/a.txt?y";

fn site(text: &str) -> Site {
    let site = Site::new(&[("b", "b")]);
    site.set(text);
    site
}

impl Site {
    fn set(&self, text: &str) {
        self.fake.notes.lock().pages.insert(URL.to_owned(), text.to_owned());
    }

    /// The downloads since the last call.
    fn downloads(&self) -> usize {
        std::mem::take(&mut self.fake.notes.lock().downloads)
    }
}

#[tokio::test]
async fn files_have_the_name_and_mode_that_docker_gives() {
    let site = site("text");
    site.build(&format!("FROM base\nADD b {URL} /n/")).await;
    assert_eq!(site.files(), ["755 0:0 n", "644 0:0 n/b b", "600 0:0 n/a.txt text"]);
    site.build(&format!("FROM base\nADD --chmod=755 --chown=1 {URL} /n")).await;
    assert_eq!(site.files(), ["755 1:1 n text"]);
}

#[tokio::test]
async fn a_file_is_downloaded_again_only_if_it_changed() {
    let site = site("one");
    let text = format!("FROM base\nADD {URL} /a\nRUN write x x");
    site.build(&text).await;
    assert_eq!((site.downloads(), site.ran().len()), (1, 1));
    site.build(&text).await;
    assert_eq!((site.downloads(), site.ran().len()), (0, 0));
    site.set("two");
    site.build(&text).await;
    assert_eq!((site.downloads(), site.ran().len()), (1, 1));
    site.set("one");
    site.build(&text).await;
    assert_eq!((site.downloads(), site.ran().len()), (1, 0), "the content counts");
}

#[tokio::test]
async fn a_checksum_saves_the_download_and_is_checked() {
    let site = site("text");
    let right = hex::encode(<sha2::Sha256 as sha2::Digest>::digest("text"));
    let text = format!("FROM base\nADD --checksum=sha256:{right} {URL} /a");
    site.build(&text).await;
    site.set("other");
    site.build(&text).await;
    assert_eq!(site.downloads(), 1);
    let mut request = site.request(&text);
    request.no_cache = true;
    let error = site.run(request).await.unwrap_err().to_string();
    assert!(error.contains(&format!("not sha256:{right}")), "{error}");
}

#[tokio::test]
async fn archives_stay_packed_unless_asked() {
    let site = site("");
    let layer = site.fake.layer(&[("new", "n")]);
    let archive = String::from_utf8(std::fs::read(site.fake.archive(&layer)).unwrap()).unwrap();
    site.set(&archive);
    site.build(&format!("FROM base\nADD {URL} /a")).await;
    assert!(site.files()[0].starts_with("600 0:0 a "));
    site.build(&format!("FROM base\nADD --unpack=true {URL} /a/")).await;
    assert_eq!(site.files(), ["755 0:0 a", "640 7:8 a/new n"]);
}

#[tokio::test]
async fn a_login_is_neither_shown_nor_kept() {
    let site = site("");
    let url = "https://ann:s3@cret@example.com/a@1";
    site.fake.notes.lock().pages.insert(url.to_owned(), "text".to_owned());
    site.build(&format!("FROM base\nADD {url} /a")).await;
    let history = site.config()["history"].to_string();
    assert!(history.contains("ADD https://********@example.com/a@1 /a"), "{history}");
    let log = site.log.0.lock().join("\n");
    let error = site.error(&format!("FROM base\nADD --checksum=sha256:{} {url} /a", "0".repeat(64))).await;
    for shown in [site.config().to_string(), log, error] {
        assert!(shown.contains("example.com") && !shown.contains("cret"), "{shown}");
    }
}
