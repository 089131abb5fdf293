//! Tests several nodes in one process that send each other an image.

#[cfg(test)]
mod tests {
    use std::net::{IpAddr, Ipv4Addr};
    use std::sync::Arc;
    use std::time::Duration;

    use skep_exchange::{Exchange, ExchangeError, ExchangeOptions, FetchProgress, ImageSource};
    use skep_identity::{Authority, LiveIdentity, NodeIdentity, new_root};
    use skep_image::{Image, ImageId, ImageStore};
    use skep_model::{ClusterId, FoundImage, ImageHolder, NodeId, NodeRole, RootCa};
    use skep_runtime::Env;
    use tar::{Builder, Header};
    use tempfile::TempDir;
    use tokio::sync::Semaphore;

    const LOCAL: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    struct Node {
        holder: ImageHolder,
        images: ImageStore,
        exchange: Exchange,
        dir: TempDir,
    }

    /// An id with letters, as nodes have them.
    fn node_id(id: u128) -> NodeId {
        NodeId::new(u128::MAX / 7 * 3 + id)
    }

    fn node(root: &RootCa, id: u128, cluster: u128) -> Node {
        let env = Env::real();
        let (key_pem, request) = NodeIdentity::request().unwrap();
        let who = skep_identity::Subject {
            cluster: ClusterId::new(cluster),
            node: node_id(id),
            role: NodeRole::Worker,
        };
        let signed = Authority::open(root).unwrap().sign(&request, who, env.now(), Duration::from_secs(3600));
        let identity = NodeIdentity {
            certificate_pem: signed.unwrap(),
            key_pem,
            root_pem: root.certificate_pem.clone(),
        };
        let dir = tempfile::tempdir().unwrap();
        let images = ImageStore::open(&dir.path().join("images")).unwrap();
        let exchange = Exchange::start(ExchangeOptions {
            others: Default::default(),
            env,
            cluster: who.cluster,
            identity: LiveIdentity::new(identity).unwrap(),
            images: images.clone(),
            listen: LOCAL,
            dir: dir.path().join("arriving"),
            downloads: Arc::new(Semaphore::new(3)),
            uploads: Arc::new(Semaphore::new(5)),
        });
        let exchange = exchange.unwrap();
        let address = format!("{LOCAL}:{}", exchange.port());
        Node { holder: ImageHolder { node: who.node, address }, images, exchange, dir }
    }

    /// Makes an image with this much data.
    fn import(node: &Node, bytes: usize) -> Image {
        let mut builder = Builder::new(Vec::new());
        let content: Vec<u8> = (0..bytes).map(|at| (at * at / 251) as u8).collect();
        for name in ["a", "directory/b"] {
            let mut header = Header::new_gnu();
            header.set_size(content.len() as u64);
            header.set_mode(0o644);
            builder.append_data(&mut header, name, content.as_slice()).unwrap();
        }
        let archive = builder.into_inner().unwrap();
        let id = node.images.import(archive.as_slice(), None, &["CMD /a".to_owned()]).unwrap();
        node.images.find(&id.to_string()).unwrap()
    }

    async fn fetch(to: &Node, image: &Image, from: &[&Node]) -> Result<(u64, u64), ExchangeError> {
        let holders = from.iter().map(|node| node.holder.clone()).collect();
        let (found, progress) = (
            FoundImage { id: image.id.to_string(), holders, ..FoundImage::default() },
            FetchProgress::default(),
        );
        let id =
            to.exchange.fetch(&found, ImageSource::Node, Some(&"web:1".parse().unwrap()), &progress).await?;
        assert_eq!(id, image.id);
        Ok(progress.bytes())
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn nodes_get_an_image_from_each_other() {
        let root = new_root(Env::real().now()).unwrap();
        let nodes: Vec<Node> = (1..=4).map(|id| node(&root, id, 1)).collect();
        let [one, two, three, four] = nodes.as_slice() else { panic!("four nodes") };
        let image = import(one, 3_000_000);
        let from = [one];
        let (second, third) = tokio::join!(fetch(two, &image, &from), fetch(three, &image, &from));
        for (node, (moved, total)) in [(two, second.unwrap()), (three, third.unwrap())] {
            assert_eq!(moved, total);
            let copy = node.images.find(&format!("web:1@{}", image.id)).unwrap();
            assert_eq!((&copy.layers, copy.references.len()), (&image.layers, 0));
            assert!(node.images.send(&copy.id.to_string()).unwrap().is_original());
            assert_eq!(std::fs::read_dir(node.dir.path().join("arriving")).unwrap().count(), 0);
        }
        // The first one is gone, so the next in the list takes its place.
        let gone = ImageHolder { address: format!("{LOCAL}:1"), ..one.holder.clone() };
        let found = FoundImage {
            holders: vec![gone, two.holder.clone()],
            id: image.id.to_string(),
            ..FoundImage::default()
        };
        four.exchange.fetch(&found, ImageSource::Node, None, &FetchProgress::default()).await.unwrap();
        assert_eq!(four.images.find(&image.id.to_string()).unwrap().layers, image.layers);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_copy_gets_a_registrys_digest_only_with_proof_and_never_its_tag() {
        let root = new_root(Env::real().now()).unwrap();
        let (one, two, three) = (node(&root, 1, 1), node(&root, 2, 1), node(&root, 3, 1));
        let (image, other) = (import(&one, 100), import(&one, 200));
        let manifest = format!(r#"{{"config":{{"digest":"{}"}}}}"#, image.id);
        let index = format!(r#"{{"manifests":[{{"digest":"{}"}}]}}"#, ImageId::of(manifest.as_bytes()));
        one.images.cache_manifest(manifest.as_bytes());
        one.images.cache_manifest(index.as_bytes());
        let pinned = format!("web:1@{}", ImageId::of(index.as_bytes()));
        let copy = async |from: &Node, to: &Node, image: &Image, name: &str| {
            let holders = vec![from.holder.clone()];
            let found = FoundImage { id: image.id.to_string(), holders, ..FoundImage::default() };
            let (name, progress) = (name.parse().unwrap(), FetchProgress::default());
            Box::pin(to.exchange.fetch(&found, ImageSource::Registry, Some(&name), &progress)).await
        };

        let refused = copy(&one, &two, &other, &pinned).await.unwrap_err().to_string();
        assert!(refused.contains("no manifest that proves") && two.images.list().is_empty(), "{refused}");
        copy(&one, &two, &image, &pinned).await.unwrap();
        copy(&two, &three, &image, &pinned).await.unwrap();
        let copied = three.images.find(&pinned).unwrap();
        assert!(copied.id == image.id && !copied.is_local());

        copy(&one, &two, &image, "web:1").await.unwrap();
        copy(&one, &two, &other, "web:1").await.unwrap();
        assert!(two.images.find("web:1").is_err());
        assert_eq!(two.images.select(|it| (!it.copy_of.is_empty()).then(|| it.id.clone())), [other.id]);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_changed_image_and_strangers_are_refused() {
        let root = new_root(Env::real().now()).unwrap();
        let (one, two, other) = (node(&root, 1, 1), node(&root, 2, 1), node(&root, 3, 2));
        let image = import(&one, 500_000);
        let refused = fetch(&other, &image, &[&one]).await.unwrap_err().to_string();
        assert!(refused.contains("needs the certificate of a member"), "{refused}");
        let impostor = Node { holder: ImageHolder { node: node_id(9), ..one.holder.clone() }, ..one };
        let refused = fetch(&two, &image, &[&impostor]).await.unwrap_err().to_string();
        assert!(refused.contains("not valid for name"), "{refused}");
        let layer = impostor.images.layers(&image).remove(0);
        std::fs::write(layer.join("a"), vec![7; 500_000]).unwrap();
        let honest = Node { holder: ImageHolder { node: node_id(1), ..impostor.holder.clone() }, ..impostor };
        let refused = fetch(&two, &image, &[&honest]).await.unwrap_err().to_string();
        assert!(refused.contains("were changed on the disk"), "{refused}");
        assert!(two.images.list().is_empty());
    }
}
