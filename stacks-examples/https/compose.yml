services:
  web:
    image: skep/whoami
    deploy:
      replicas: 2
    x-skep:
      http:
        - shop.localhost
        - {url: www.shop.localhost, redirect: shop.localhost}
  api:
    image: skep/whoami
    x-skep:
      http: {url: shop.localhost/api, strip: true, max_body: 1M}
