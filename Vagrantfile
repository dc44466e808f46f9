# A virtual machine for running scenarios. In a clone of the repository, specify a Debian or Ubuntu box, as a
# file or a URL:
#
#     MCAST_BOX_URL=https://example.com/debian.box vagrant up && vagrant ssh -c 'cd /vagrant && make scenarios'
#
# There is no default download. Vagrant's public registry is not available after 31 December 2026.
# Lima (lima.yaml) needs no box, because it uses the official Debian images.

box = ENV.fetch("MCAST_BOX", "debian/bookworm64")
url = ENV["MCAST_BOX_URL"]
is_added = Vagrant.user_data_path.join("boxes", box.gsub("/", "-VAGRANTSLASH-")).exist?
has_machine = !Dir.glob(".vagrant/machines/default/*/id", base: __dir__).empty?
has_source = url || ENV["MCAST_BOX"] || ENV["VAGRANT_SERVER_URL"]

Vagrant.configure("2") do |config|
  config.vm.box = box
  config.vm.box_url = url if url
  config.vm.box_check_update = false
  config.vm.hostname = "multicast-harness"
  config.vm.synced_folder ".", "/vagrant", type: "rsync", rsync__exclude: [".venv/", ".harness/"]

  %w[virtualbox libvirt].each do |provider|
    config.vm.provider provider do |machine|
      machine.memory = 2048
      machine.cpus = 2
    end
  end

  config.vm.provision "shell", inline: "/vagrant/.ci/provision vagrant /opt/multicast-harness"
end

# A trigger would run only after Vagrant has selected a provider, which it may try to install.
if ARGV.include?("up") && !(has_source || is_added || has_machine)
  abort <<~MESSAGE
    The box #{box} has not been added, and Vagrant's public registry is not available after 31 December 2026.
    Specify a Debian or Ubuntu box, as a file or a URL:
        MCAST_BOX_URL=ADDRESS vagrant up
    Alternatively, use Lima, which needs no box:
        limactl start --name mcast --mount "$PWD:w" lima.yaml
  MESSAGE
end
